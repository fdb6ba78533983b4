/** Route tables and problem documents, for sibling packages. Any release can change it. */
export { type ApiResponse, problem, respond, sendProblem } from "./answers.ts";
export { Api, type ApiRoutes } from "./api.ts";
export { createProblemServer } from "./problem-server.ts";
export { healthRoutes } from "./registered-api.ts";
export { ajv, describeSchemaErrors } from "./schemas.ts";
export { awaitQuietPort } from "./connections.ts";

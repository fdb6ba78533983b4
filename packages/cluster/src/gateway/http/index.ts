/**
 * HTTP servers that report errors as problem documents, and routes that a process serves over both
 * HTTP and the cluster's transport.
 *
 * @packageDocumentation
 */
export {
  answered,
  type ApiAnswer,
  type Problem,
  problem,
  sendAnswer,
  sendProblem,
} from "./answers.ts";
export { Api, type ApiRequest, apiRequest, type ApiRoute, type ApiRoutes, askApi } from "./api.ts";
export { createProblemServer, negotiateReads, type ServerOptions } from "./problem-server.ts";
export { healthRoutes, startRegisteredApi } from "./registered-api.ts";
export { ajv, describeSchemaErrors, inWords } from "./schemas.ts";

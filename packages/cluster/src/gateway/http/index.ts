/**
 * HTTP as clients expect it, and routes that a process answers over HTTP and over the transport alike.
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
export { ajv, createProblemServer, inWords, negotiateReads } from "./problem-server.ts";
export { healthRoutes, startRegisteredApi } from "./registered-api.ts";

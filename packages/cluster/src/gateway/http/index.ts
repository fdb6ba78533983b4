/**
 * HTTP servers that report errors as problem documents, and routes that a process serves over both
 * HTTP and the cluster's transport.
 *
 * @packageDocumentation
 * @internal
 */
export {
  type ApiResponse,
  type Problem,
  problem,
  respond,
  /** @deprecated Use `respond`. */
  respond as answered,
  sendAnswer,
  sendProblem,
} from "./answers.ts";
export {
  Api,
  type ApiRequest,
  apiRequest,
  type ApiRoute,
  type ApiRoutes,
  callApi,
  /** @deprecated Use `callApi`. */
  callApi as askApi,
} from "./api.ts";
export { createProblemServer, negotiateReads, type ServerOptions } from "./problem-server.ts";
export { healthRoutes, startRegisteredApi } from "./registered-api.ts";
export {
  ajv,
  describeSchemaErrors,
  /** @deprecated Use `describeSchemaErrors`. */
  describeSchemaErrors as inWords,
} from "./schemas.ts";
export type { ApiAnswer } from "../../deprecated.ts";

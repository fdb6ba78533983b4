/**
 * Status, metrics and admin routes, with a dashboard, for a gateway that replaces the standard one.
 *
 * @example
 * ```ts fragment
 * import { Administration, createProblemServer } from "@quorate/cluster/administration";
 *
 * gateway: ({ nodes, tls, administration: access }) => {
 *   const server = createProblemServer(tls && { cert: tls.cert, key: tls.key });
 *   const administration = new Administration(server, { nodes, ...access });
 *   return {
 *     server,
 *     start: () => administration.start(),
 *     stop: async () => {
 *       await administration.stop();
 *       await server.close();
 *     },
 *   };
 * },
 * ```
 *
 * @packageDocumentation
 */
export { dashboardFiles, type DashboardOptions, type PageFile } from "../../dashboard.ts";
export type { KnownToken, Role } from "../../nodes/machines/access.ts";
export type { Log } from "../../supervisor/log.ts";
export { createProblemServer, type ServerOptions } from "../http/problem-server.ts";
export {
  type AdministeredNodes,
  Administration,
  type AdministrationOptions,
} from "./administration.ts";
export type { HealthSummary } from "./health-summary.ts";
export type { PageOptions } from "./page-routes.ts";
export type { PageState } from "./page-state.ts";
export type { RateLimitOptions } from "./rate-limit.ts";
export type { AdministeredStatus } from "./status.ts";
export type { TrafficSample } from "./traffic.ts";

/**
 * Status, metrics and admin routes for a cluster's gateway, with a dashboard.
 *
 * @example
 * ```ts fragment
 * import { Administration } from "@quorate/cluster/administration";
 * import { createProblemServer } from "@quorate/cluster/http";
 *
 * const gateway = createProblemServer();
 * const administration = new Administration(gateway, { nodes }); // from ClusterNodes.open
 * await administration.start();
 * await gateway.listen({ host: "127.0.0.1", port: 8080 });
 * ```
 *
 * @packageDocumentation
 */
export {
  type AdministeredNodes,
  Administration,
  type AdministrationOptions,
  type OtherProcess,
} from "./administration.ts";
export {
  bodyOf,
  /** @internal */
  fileRoutes,
  sendFile,
} from "./file-routes.ts";
export type { HealthSummary } from "./health-summary.ts";
export type { PageOptions } from "./page-routes.ts";
export type { PageState } from "./page-state.ts";
export type { AdministeredStatus } from "./status.ts";
export type { RateLimitOptions } from "./rate-limit.ts";
export type {
  /** @internal */
  LockStatus,
} from "./routes.ts";
export type {
  TrafficPoint,
  /** @internal */
  TrafficSample,
} from "./traffic.ts";
export type { HealthInWords } from "../../deprecated.ts";

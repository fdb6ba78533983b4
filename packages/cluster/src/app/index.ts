/**
 * Declare stores, services and background processes once, and run them on one machine or from
 * `cluster.toml`. The gateway, dashboard, metrics and commands are included.
 *
 * @example
 * ```ts fragment
 * import { defineCluster } from "@quorate/cluster/app";
 *
 * const hotel = await defineCluster({
 *   name: "hotel",
 *   program: import.meta.url,
 *   stores: ["rooms"],
 *   services: {
 *     bookings: {
 *       fetch: async (_request, { stores }) => new Response(await stores.rooms.getString("motto")),
 *     },
 *   },
 * });
 * await hotel.run(); // node hotel.ts up
 * ```
 *
 * @packageDocumentation
 */
export { modRevision, put, remove, utf8, version } from "@quorate/kv";
export { ClusterError, type ClusterErrorCode } from "../cluster-error.ts";
export { type ApiResponse, errorResponse, problem, respond } from "../gateway/http/answers.ts";
export { reportRoute } from "../gateway/http/request-tracing.ts";
export type {
  AppGateway,
  CreateBalancer,
  GatewayAccess,
  GatewayContext,
  GatewayExtensions,
  ServiceInstances,
  StandardGateway,
} from "./gateway-context.ts";
export { ClusterApp, defineCluster } from "./cluster-app.ts";
export type {
  ClusterDeclaration,
  ConfigureNode,
  FetchHandler,
  InstanceOptions,
  NodeWiring,
  ProcessContext,
  ProcessDeclaration,
  Route,
  RouteHandler,
  RouteRequest,
  RunDeclaration,
  ServiceDeclaration,
  SettingsDeclaration,
  StartedProcess,
  StartedService,
  StartOptions,
  WithQueue,
} from "./declaration.ts";
export type { LocalCluster } from "./local-cluster.ts";
export { committed, uncommitted } from "./responses.ts";
// The types of the objects that a declaration and a running cluster expose.
export type { MetricsSnapshot } from "../gateway/metrics.ts";
export type { ServiceLatency, ServiceStatus } from "../gateway/service-balancer.ts";
export type { Restore } from "../nodes/backup/restore.ts";
export type { FileFormat, Setting } from "../nodes/machines/cluster-file-schema.ts";
export type { MachineOptions } from "../nodes/machines/own-process.ts";
export type {
  LastReport,
  ProcessEvent,
  SupervisedProcess,
} from "../supervisor/supervised-process.ts";
export type { SupervisedProgram } from "../supervisor/supervised-program.ts";

/**
 * Load balancing from a gateway to the services of its cluster, with health checks and safe
 * retries.
 *
 * @packageDocumentation
 * @internal
 */
export {
  type ServiceOutcome,
  type BalancedServicesOptions,
  type ServiceTransport,
  BalancedServices,
} from "./balanced-services.ts";
export { type ForwardOptions, forwardRoutes } from "./forward-routes.ts";
export type {
  LatencySums,
  ServiceLatency,
  ServiceProcess,
  ServiceStatus,
} from "./service-balancer.ts";

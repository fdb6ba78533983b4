/** Runs a gateway and a route table in one process, for the tests of other packages. */
export { BalancedServices } from "../gateway/balanced-services.ts";
export { Api } from "../gateway/http/api.ts";
export { healthRoutes } from "../gateway/http/registered-api.ts";
export { createAppGateway } from "./app-gateway.ts";
export { ClusterPlan } from "./cluster-plan.ts";

import type { ClusterStatus } from "../../nodes/cluster-status.ts";
import type { NodeStatus } from "../../nodes/node-status.ts";
import type { ServiceStatus } from "../service-balancer.ts";

/** The fields that every response of `GET /status` has. */
export interface AdministeredStatus extends Omit<ClusterStatus, "shards" | "nodes"> {
  readonly nodes: readonly NodeStatus[];
  readonly shards: readonly Omit<ClusterStatus["shards"][number], "state">[];
  /** The services that the gateway balances over. */
  readonly services: readonly ServiceStatus[];
}

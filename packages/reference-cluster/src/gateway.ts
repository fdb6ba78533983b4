/**
 * The gateway: a load balancer in front of the order services, next to the dashboard, the metrics
 * and the administration routes that every cluster has.
 */
import type { GatewayContext, StandardGateway } from "@quorate/cluster/app";
import type { ClusterStatus, Ranking } from "@quorate/food-ordering";
import { OrderGateway } from "@quorate/food-ordering/gateway/internal";
import type { LiveStatus } from "@quorate/food-ordering/live/internal";
import {
  createLoadBalancer,
  type LoadBalancer,
  type LoadBalancerOptions,
} from "@quorate/load-balancer";
import { loadRing } from "./routing.ts";
import type { OrderSettings } from "./settings.ts";

/** The reports that the gateway serves over HTTP, for callers in the same process. */
export interface GatewayReports {
  /** Queries every node. */
  readonly status: () => Promise<ClusterStatus>;
  /**
   * Returns the live counts of the last minutes, or undefined if the cluster has no streamer.
   *
   * @throws {KvError} if the coordination store is unreachable.
   */
  readonly live: (lastMinutes: number) => Promise<LiveStatus | undefined>;
  /** Lists the locks and their holders. @throws {LockError} {StoreError} if the store is down. */
  readonly locks: StandardGateway["administration"]["locks"];
}

export interface Gateway extends StandardGateway, GatewayReports {}

/** Builds the gateway from the topology's context, on one machine or on several. */
export function orderGateway(
  context: GatewayContext<OrderSettings>,
  rank: () => Ranking["result"] = () => rankMerchants(context),
): Gateway {
  const { nodes, settings, processes } = context;
  const { standard, status, live } = new OrderGateway({
    nodes,
    ring: loadRing(settings.ring),
    createGateway: (extensions) => context.createGateway({ ...extensions, createBalancer }),
    streamer: processes["streamer"]?.[0],
    rank,
  });
  return { ...standard, status, live, locks: standard.administration.locks };
}

async function rankMerchants({ local }: GatewayContext<OrderSettings>): Ranking["result"] {
  if (!local) throw new Error("merchants are ranked by quorate up");
  // MapReduce is loaded on demand, because most clusters never rank.
  const { startRanking } = await import("./ranking.ts");
  return (await startRanking(local.nodes)).result;
}

/**
 * Creates the balancer over the order services. `defaults` has the endpoints, which follow the
 * service registry, and a health check that removes a dead service within a second.
 */
function createBalancer(defaults: LoadBalancerOptions): LoadBalancer {
  return createLoadBalancer({
    ...defaults,
    policy: "adaptive",
    // Beyond this many requests in flight, a request waits in a bounded queue and then gets 503.
    concurrency: { limit: 1_024 },
    pending: { max: 1_024, timeoutMs: 1_000 },
  });
}

/**
 * The gateway: a load balancer in front of the order services, next to the dashboard, the metrics
 * and the administration routes that every cluster has.
 */
import {
  type AdministeredNodes,
  Administration,
  createProblemServer,
} from "@quorate/cluster/administration";
import type {
  AppGateway,
  BalancedServices,
  GatewayAccess,
  GatewayContext,
} from "@quorate/cluster/app";
import { awaitQuietPort } from "@quorate/cluster/http/internal";
import { jobRoutes } from "@quorate/cluster/gateway/internal";
import type { TlsFiles } from "@quorate/cluster/machines";
import type { ConnectedNodes } from "@quorate/cluster/nodes";
import type { LiveStatus, pipelineProcess } from "@quorate/food-ordering/live/internal";
import type { Locator } from "@quorate/consistent-hashing";
import type { ClusterStatus } from "@quorate/food-ordering";
import { negotiateReads, OrderGateway } from "@quorate/food-ordering/gateway/internal";
import type { MerchantRank } from "@quorate/food-ordering/ranking/internal";
import {
  createLoadBalancer,
  type LoadBalancer,
  type LoadBalancerOptions,
} from "@quorate/load-balancer";
import { loadRing } from "./routing.ts";
import type { OrderSettings } from "./settings.ts";

/** The parts of the cluster that the gateway uses. */
export interface GatewayOptions extends GatewayAccess {
  readonly nodes: AdministeredNodes & Pick<ConnectedNodes, "stores" | "files">;
  readonly ring: Locator;
  readonly services: BalancedServices;
  /** The process that computes the live counts, if there is one. */
  readonly streamer?: Parameters<typeof pipelineProcess>[0] | undefined;
  readonly rank: () => Promise<readonly MerchantRank[]>;
  /** Set to serve HTTPS. */
  readonly tls?: TlsFiles | undefined;
}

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
  readonly locks: Administration["locks"];
}

export interface Gateway extends AppGateway, GatewayReports {
  readonly services: BalancedServices;
  readonly traffic: Administration["traffic"];
}

/** Builds the gateway from the topology's context, on one machine or on several. */
export function orderGateway(context: GatewayContext<OrderSettings>): Gateway {
  const { nodes, settings, processes, local, tls } = context;
  const gateway = createGateway({
    ...context.administration,
    nodes,
    tls,
    ring: loadRing(settings.ring),
    services: context.balance("service", createBalancer),
    streamer: processes["streamer"]?.[0],
    rank: async () => {
      if (!local) throw new Error("merchants are ranked by quorate up");
      // MapReduce is loaded on demand, because most clusters never rank.
      const { startRanking } = await import("./ranking.ts");
      return (await startRanking(local.nodes)).result;
    },
  });
  jobRoutes(gateway.server, nodes);
  return gateway;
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

/** Creates a gateway that forwards orders to the services and handles all other routes itself. */
export function createGateway(options: GatewayOptions): Gateway {
  const { services, tls } = options;
  const orders = new OrderGateway(options);
  const server = createProblemServer(tls && { cert: tls.cert, key: tls.key });
  negotiateReads(server);
  const { ring: _ring, streamer: _streamer, rank: _rank, tls: _tls, ...cluster } = options;
  const administration = new Administration<ClusterStatus>(server, {
    ...cluster,
    ...orders.administrationOptions(),
  });
  orders.addRoutes(server, administration.config);
  return {
    server,
    services,
    status: orders.status,
    live: orders.live,
    locks: administration.locks,
    traffic: administration.traffic,
    start: async () => {
      await services.start();
      await administration.start();
    },
    stop: async () => {
      await administration.stop();
      await awaitQuietPort(server.server);
      await server.close();
      await services.stop();
    },
  };
}

import type { GatewayContext, GatewayExtensions, StandardGateway } from "@quorate/cluster/app";
import type { FastifyReply, FastifyRequest } from "fastify";
import { DASHBOARD } from "../dashboard.ts";
import type { FeatureConfig } from "../features.ts";
import { addPipelineMetrics, pipelineProcess } from "../live/pipeline-process.ts";
import { countedOrders, liveReport, type LiveStatus } from "../live/report.ts";
import type { MerchantRank } from "../ranking.ts";
import { CART_ORDER } from "../service/cart-routes.ts";
import { CACHE_HIT, CACHE_STATUS_HEADER } from "../service/merchant-routes.ts";
import type { ShardLocator } from "../shard-locator.ts";
import { type ClusterStatus, type OrderCount, type RingShares, shardStatuses } from "../status.ts";
import { createOrderStores, type OrderStores } from "../stores.ts";
import { negotiateReads } from "./negotiate-reads.ts";
import { assignOrderId, withOrderId } from "./order-ids.ts";
import { photoRoutes } from "./photos.ts";
import { liveRoutes, rankingRoutes } from "./report-routes.ts";
import { sendProblem } from "./send-problem.ts";

/** The parts of the cluster that the gateway's routes use. */
export interface OrderGatewayDependencies {
  readonly nodes: GatewayContext["nodes"];
  readonly ring: ShardLocator & RingShares;
  /** Creates the standard gateway, whose only service is the order service. */
  readonly createGateway: (extensions: GatewayExtensions<ClusterStatus>) => StandardGateway;
  /** The process that runs the live pipeline, if the cluster has one. */
  readonly streamer?: Parameters<typeof pipelineProcess>[0] | undefined;
  /** Runs a ranking job. */
  readonly rank: () => Promise<readonly MerchantRank[]>;
}

/** The number of minutes of live counts on the dashboard. */
const DASHBOARD_MINUTES = 15;
const NEW_ORDER_ROUTES = new Set([
  "POST /orders",
  "PUT /orders/:id",
  "PUT /purchases/:id",
  CART_ORDER,
]);
/** The overwriting routes that cannot evaluate a precondition. */
const UNCONDITIONAL_ROUTES = new Set([
  "PUT /orders/:id/review",
  "PUT /orders/:id/review/photo",
  "PUT /supplies",
  "PUT /carts/:customerId/items/:dish",
  "DELETE /carts/:customerId/items/:dish",
]);
const CLOSED_NOTICE = {
  level: "warning",
  headline: "New orders are disabled",
  explanation: "The switch below is off for all gateways. Orders can still be read.",
} as const;

/** The standard gateway, with the application's own routes, status, metrics and dashboard. */
export class OrderGateway {
  readonly standard: StandardGateway;
  readonly #dependencies: OrderGatewayDependencies;
  readonly #stores: OrderStores;
  /** The reads of single merchants that this gateway has forwarded since it started. */
  readonly #merchantCache = { hits: 0, misses: 0 };

  constructor(dependencies: OrderGatewayDependencies) {
    const { nodes, ring, createGateway, rank } = dependencies;
    this.#dependencies = dependencies;
    this.#stores = createOrderStores(ring, nodes.stores);
    this.standard = createGateway(this.#extensions());
    const { server } = this.standard;
    server.addHook("onRequest", (request, reply, done) => this.#admit(request, reply, done));
    server.addHook("onSend", (request, reply, payload, done) =>
      done(null, this.#observe(request, reply, payload)),
    );
    negotiateReads(server);
    if (nodes.files) photoRoutes(server, nodes.files, this.#stores.reviews);
    rankingRoutes(server, rank);
    liveRoutes(server, this.live);
  }

  /**
   * Reads the live counts, up to the newest minute. Resolves with undefined without a live pipeline.
   *
   * @throws {KvError} `unavailable` if the store of the counts is unreachable.
   */
  readonly live = async (lastMinutes: number): Promise<LiveStatus | undefined> => {
    const { nodes, streamer } = this.#dependencies;
    if (!streamer) return undefined;
    const report = await liveReport(nodes.coordination, lastMinutes);
    return { process: pipelineProcess(streamer), ...report };
  };

  /** Queries every node, and adds the order counts and the services. */
  readonly status = async (): Promise<ClusterStatus> => {
    const { nodes, ring, streamer } = this.#dependencies;
    const [cluster, counted] = await Promise.all([
      nodes.status<OrderCount>(),
      streamer && countedOrders(nodes.coordination),
    ]);
    const shards = shardStatuses(ring, cluster.shards);
    const placed = shards.reduce((sum, shard) => sum + shard.orders, 0);
    // The counts may have been read after the shards, and so be ahead of them.
    const lag = counted !== undefined && { ordersBehind: Math.max(0, placed - counted) };
    return {
      ...cluster,
      shards,
      services: Object.values(this.standard.services).flatMap((each) => each.status()),
      nodes: cluster.nodes.map((node) => {
        const remedy = `${node.reason}: quorate nodes repair ${node.id}`;
        return node.damages ? { ...node, reason: remedy } : node;
      }),
      ...(streamer && { live: { ...pipelineProcess(streamer), ...lag } }),
    };
  };

  #extensions(): GatewayExtensions<ClusterStatus> {
    const { orders } = this.#stores;
    return {
      status: this.status,
      metrics: (snapshot, { live }) => {
        snapshot.counters("quorate_merchant_cache", {}, this.#merchantCache);
        if (!live) return;
        const { ordersBehind } = live;
        addPipelineMetrics(snapshot, "quorate_live", live);
        if (ordersBehind !== undefined) snapshot.gauges("quorate_live", {}, { ordersBehind });
      },
      writes: {
        name: "orders",
        exists: async (path) =>
          (await orders.find(path.slice(path.lastIndexOf("/") + 1))) !== undefined,
      },
      notice: () => (this.#acceptsOrders() ? undefined : CLOSED_NOTICE),
      page: {
        title: "Quorate: orders",
        directory: DASHBOARD,
        module: "dashboard.js",
        state: async () => ({
          live: await this.live(DASHBOARD_MINUTES),
          isLiveOff: !this.#dependencies.streamer,
          merchantCache: { ...this.#merchantCache },
        }),
      },
    };
  }

  /** Rejects a request, or calls `proceed`. */
  #admit(request: FastifyRequest, reply: FastifyReply, proceed: () => void): void {
    const { method, headers } = request;
    const route = routeOf(request);
    if ((headers["if-match"] ?? headers["if-none-match"]) && UNCONDITIONAL_ROUTES.has(route)) {
      return void sendProblem(reply, 400, `${route} supports no If-Match or If-None-Match`);
    }
    if (!NEW_ORDER_ROUTES.has(route)) return proceed();
    if (!this.#acceptsOrders()) {
      this.standard.administration.traffic.markIntended(reply);
      return void sendProblem(
        reply,
        503,
        "new orders are disabled: features.acceptOrders is false",
      );
    }
    if (method === "POST") assignOrderId(request);
    proceed();
  }

  /** Counts cache hits from the services' response headers, and returns the body to send. */
  #observe(request: FastifyRequest, reply: FastifyReply, payload: unknown): unknown {
    const cacheStatus = reply.getHeader(CACHE_STATUS_HEADER);
    if (cacheStatus === CACHE_HIT) this.#merchantCache.hits++;
    else if (cacheStatus !== undefined) this.#merchantCache.misses++;
    if (reply.statusCode !== 504) return payload;
    const route = routeOf(request);
    if (!NEW_ORDER_ROUTES.has(route) && route !== "PUT /orders/:id/review") return payload;
    return withOrderId(Buffer.from(payload as string | Uint8Array).toString(), request);
  }

  #acceptsOrders(): boolean {
    const config = this.standard.administration.config.current as FeatureConfig | undefined;
    return config?.features["acceptOrders"] ?? true;
  }
}

function routeOf({ method, routeOptions }: FastifyRequest): string {
  return `${method} ${routeOptions.url}`;
}

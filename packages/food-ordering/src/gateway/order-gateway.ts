import type {
  AdministeredNodes,
  Administration,
  AdministrationOptions,
} from "@quorate/cluster/administration";
import { fileRoutes, forwardRoutes, markIntended } from "@quorate/cluster/gateway/internal";
import { sendProblem } from "@quorate/cluster/http/internal";
import type { ConnectedNodes } from "@quorate/cluster/nodes";
import type { BalancedServices } from "@quorate/cluster/app";
import { timeOrderedId } from "@quorate/runtime/internal";
import type { FastifyInstance } from "fastify";
import { DASHBOARD } from "../dashboard.ts";
import type { FeatureConfig } from "../features.ts";
import { addPipelineMetrics, pipelineProcess } from "../live/pipeline-process.ts";
import { countedOrders, liveReport, type LiveStatus } from "../live/report.ts";
import type { MerchantRank } from "../ranking.ts";
import { CART_ORDER, CART_ROUTES } from "../service/carts.ts";
import { MERCHANT_ROUTES } from "../service/merchant-routes.ts";
import {
  ORDER_ID_HEADER,
  ORDER_ROUTES,
  unknownPlacement,
  unknownReview,
} from "../service/order-routes.ts";
import { PURCHASE_ROUTES } from "../service/purchases.ts";
import type { ShardLocator } from "../shard-locator.ts";
import { type ClusterStatus, type OrderCount, type RingShares, shardStatuses } from "../status.ts";
import { createOrderStores, type OrderStores } from "../stores.ts";
import { CacheCounter } from "./cache-statistics.ts";
import { photoRoutes } from "./photos.ts";
import { liveRoutes, rankingRoutes } from "./report-routes.ts";

/** The parts of the cluster that the gateway's routes use. */
export interface OrderGatewayDependencies {
  readonly nodes: Pick<AdministeredNodes, "coordination"> &
    Pick<ConnectedNodes, "status" | "stores" | "files">;
  readonly ring: ShardLocator & RingShares;
  /** The load balancer over the order services. */
  readonly services: BalancedServices;
  /** The process that runs the live pipeline, if the cluster has one. */
  readonly streamer?: Parameters<typeof pipelineProcess>[0] | undefined;
  /** Runs a ranking job. */
  readonly rank: () => Promise<readonly MerchantRank[]>;
}

type ApplicationOptions = Pick<
  AdministrationOptions<ClusterStatus>,
  "status" | "metrics" | "writes" | "notice" | "page"
>;

/** The number of minutes of live counts on the dashboard. */
const DASHBOARD_MINUTES = 15;
/** An order never changes, so a late duplicate of these is harmless. */
const CREATE_ONLY_ROUTES = ["PUT /orders/:id", "PUT /purchases/:id"];
const NEW_ORDER_ROUTES = ["POST /orders", ...CREATE_ONLY_ROUTES, CART_ORDER];
/** The overwriting routes that cannot evaluate a precondition. */
const UNCONDITIONAL_ROUTES = new Set([
  "PUT /orders/:id/review",
  "PUT /orders/:id/review/photo",
  "PUT /supplies",
  ...CART_ROUTES.filter((route) => !route.startsWith("GET")),
]);
const CLOSED_NOTICE = {
  level: "warning",
  headline: "New orders are disabled",
  explanation: "The switch below is off for all gateways. Orders can still be read.",
} as const;

/**
 * The application's part of a gateway. Pass `administrationOptions()` to an `Administration`, then
 * call `addRoutes`.
 */
export class OrderGateway {
  readonly #dependencies: OrderGatewayDependencies;
  readonly #stores: OrderStores;
  readonly #merchantCache = new CacheCounter();
  #config: Administration["config"] | undefined;

  constructor(dependencies: OrderGatewayDependencies) {
    this.#dependencies = dependencies;
    this.#stores = createOrderStores(dependencies.ring, dependencies.nodes.stores);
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
    const { nodes, ring, services, streamer } = this.#dependencies;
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
      services: services.status(),
      nodes: cluster.nodes.map((node) => {
        const remedy = `${node.reason}: quorate nodes repair ${node.id}`;
        return node.damages ? { ...node, reason: remedy } : node;
      }),
      ...(streamer && { live: { ...pipelineProcess(streamer), ...lag } }),
    };
  };

  /** Returns the status, metrics and dashboard that the application adds to an `Administration`. */
  administrationOptions(): ApplicationOptions {
    const { orders } = this.#stores;
    return {
      status: this.status,
      metrics: (snapshot, { live }) => {
        snapshot.counters("quorate_merchant_cache", {}, { ...this.#merchantCache.statistics });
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
          merchantCache: this.#merchantCache.statistics,
        }),
      },
    };
  }

  /**
   * Adds the application's routes to the server.
   *
   * @param config The `config` of the server's `Administration`, which has the feature flags.
   */
  addRoutes(server: FastifyInstance, config: Administration["config"]): void {
    const {
      nodes: { files },
      services,
      rank,
    } = this.#dependencies;
    this.#config = config;
    server.addHook("onRequest", ({ method, headers, routeOptions: { url } }, reply, done) => {
      const route = `${method} ${url}`;
      if ((headers["if-match"] ?? headers["if-none-match"]) && UNCONDITIONAL_ROUTES.has(route)) {
        return void sendProblem(reply, 400, `${route} supports no If-Match or If-None-Match`);
      }
      if (this.#acceptsOrders() || !NEW_ORDER_ROUTES.includes(route)) return done();
      markIntended(reply);
      sendProblem(reply, 503, "new orders are disabled: features.acceptOrders is false");
    });
    const orderRoutes = forwardRoutes(services, [...ORDER_ROUTES, ...PURCHASE_ROUTES, CART_ORDER], {
      repeatableRoutes: CREATE_ONLY_ROUTES,
      // The gateway generates the ID, so that it can report it if the service crashes mid-request.
      prepare: (request) => ({
        ...request,
        headers: { ...request.headers, [ORDER_ID_HEADER]: timeOrderedId() },
      }),
      unknown: (route, reason, { headers, params }) => {
        const respond = route.endsWith("/review") ? unknownReview : unknownPlacement;
        return respond(reason, headers[ORDER_ID_HEADER] ?? params["id"]);
      },
    });
    void server.register(orderRoutes);
    void server.register(forwardRoutes(services, CART_ROUTES));
    void server.register(async (scope) => {
      this.#merchantCache.observe(scope);
      await scope.register(forwardRoutes(services, MERCHANT_ROUTES));
    });
    if (files)
      fileRoutes(server, files, (scope) => photoRoutes(scope, files, this.#stores.reviews));
    rankingRoutes(server, rank);
    liveRoutes(server, this.live);
  }

  #acceptsOrders(): boolean {
    return (this.#config?.current as FeatureConfig | undefined)?.features["acceptOrders"] ?? true;
  }
}

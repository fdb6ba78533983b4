import { timeOrderedId } from "@quorate/runtime";
import {
  Administration,
  type AdministeredNodes,
  type AdministrationOptions,
  fileRoutes,
} from "@quorate/cluster/administration";
import { dashboardFiles, type PageFile } from "@quorate/cluster/dashboard";
import { createProblemServer, negotiateReads, sendProblem } from "@quorate/cluster/http";
import type { TlsFiles } from "@quorate/cluster/machines";
import {
  type ClusterStatus as AnyClusterStatus,
  type ConnectedNodes,
  type FeatureConfig,
  type NodeReport as AnyNodeReport,
  type NodeStatus as AnyNodeStatus,
  type ShardReport as AnyShardReport,
  type ShardStatus as AnyShardStatus,
} from "@quorate/cluster/nodes";
import {
  type BalancedServices,
  forwardRoutes,
  type ServiceStatus,
} from "@quorate/cluster/services";
import { pipelineProcess } from "@quorate/cluster/stream";
import type { Locator } from "@quorate/consistent-hashing";
import { moduleUrl } from "@quorate/runtime/package-files";
import type { FastifyInstance } from "fastify";
import { CART_ORDER, CART_ROUTES } from "./carts.ts";
import { countedOrders, liveReport, type LiveStatus, type StreamerStatus } from "./live-report.ts";
import { MERCHANT_ROUTES } from "./merchants.ts";
import type { MerchantRank } from "./ranking-job.ts";
import { ORDER_ID_HEADER, ORDER_ROUTES, unknownPlacement, unknownReview } from "./order-service.ts";
import { photoRoutes } from "./photos.ts";
import { PURCHASE_ROUTES } from "./purchases.ts";
import { ordersOf } from "./settings.ts";

/** What the gateway stands in front of. */
export interface GatewayOptions extends Pick<
  AdministrationOptions,
  "others" | "isDemo" | "tokens" | "alerts" | "log"
> {
  readonly nodes: AdministeredNodes & Pick<ConnectedNodes, "stores" | "files">;
  /** Which shard has which order. */
  readonly ring: Locator;
  readonly services: BalancedServices;
  /** The process that counts orders while they come, if there is one. */
  readonly streamer?: Parameters<typeof pipelineProcess>[0] | undefined;
  readonly rank: () => Promise<readonly MerchantRank[]>;
  /** For https. */
  readonly tls?: TlsFiles | undefined;
}

/** What a gateway tells also whoever has it in the same process. */
export interface GatewayReports {
  /** Asks every node; takes half a second at most. */
  readonly status: () => Promise<ClusterStatus>;
  /**
   * What was counted of the last minutes, up to the newest; undefined when nobody counts.
   *
   * @throws {KvError} when the store of the counts is out of reach.
   */
  readonly live: (lastMinutes: number) => Promise<LiveStatus | undefined>;
  /** Who holds which lock. @throws {LockError} {StoreError} when their store is out of reach. */
  readonly locks: Administration["locks"];
}

/** The HTTP side of the cluster. The caller makes the server listen. */
export interface Gateway extends GatewayReports {
  readonly server: FastifyInstance;
  readonly traffic: Administration["traffic"];
  /** Once the nodes have begun. */
  start(): Promise<void>;
  /** Before the nodes end. */
  stop(): Promise<void>;
}

/** The folder of the page, seen from `src` and from `dist` alike. */
export const DASHBOARD: URL = new URL("../dashboard/", moduleUrl(import.meta.url));
/** Of the counts on the page of the whole cluster. */
const PAGE_MINUTES = 15;
const NEW_ORDERS = ["POST /orders", "PUT /orders/:id", "PUT /purchases/:id", CART_ORDER];
const CLOSED = {
  level: "warning",
  headline: "No new orders are taken",
  explanation: "The switch below is off, for all gateways at once. Orders can still be read.",
} as const;

/** A gateway on one machine or one of several: orders go to the services, all else is answered here. */
export function createGateway(options: GatewayOptions): Gateway {
  const { nodes, ring, services, streamer, rank, tls } = options;
  const { orders, reviews } = ordersOf(ring, nodes.stores);
  const live = async (lastMinutes: number): Promise<LiveStatus | undefined> => {
    if (!streamer) return undefined;
    const report = await liveReport(nodes.coordination, lastMinutes);
    return { process: pipelineProcess(streamer), ...report };
  };
  const status = async (): Promise<ClusterStatus> => {
    const [seen, counted] = await Promise.all([
      nodes.status<Orders>(),
      streamer && countedOrders(nodes.coordination),
    ]);
    const shards = shardStatuses(ring, seen.shards);
    const placed = shards.reduce((sum, shard) => sum + shard.orders, 0);
    // The counts may have been read after the shards, and be ahead of them.
    const behind = counted !== undefined && { ordersBehind: Math.max(0, placed - counted) };
    return {
      ...{ ...seen, shards, services: services.status() },
      nodes: seen.nodes.map((node) => {
        const remedy = `${node.reason}: quorate nodes repair ${node.id}`;
        return node.damages ? { ...node, reason: remedy } : node;
      }),
      ...(streamer && { live: { ...pipelineProcess(streamer), ...behind } }),
    };
  };

  const server = createProblemServer(tls && { cert: tls.cert, key: tls.key });
  negotiateReads(server);
  const administration: Administration<ClusterStatus> = new Administration(server, {
    ...{ ...options, status },
    metrics: (snapshot, { live: process }) => {
      if (!process) return;
      const { ordersBehind } = process;
      snapshot.pipeline("quorate_live", process);
      if (ordersBehind !== undefined) snapshot.gauges("quorate_live", {}, { ordersBehind });
    },
    writes: {
      name: "orders",
      isThere: async (path) => (await orders.find(path.split("/").at(-1)!)) !== undefined,
    },
    notice: () => (acceptsOrders() ? undefined : CLOSED),
    page: {
      ...{ title: "Quorate: orders", folder: DASHBOARD, module: "dashboard.js" },
      state: async () => ({ live: await live(PAGE_MINUTES) }),
    },
  });
  const acceptsOrders = (): boolean =>
    (administration.config.seen as FeatureConfig | undefined)?.features["acceptOrders"] ?? true;
  server.addHook("onRequest", ({ method, routeOptions: { url } }, reply, done) => {
    if (acceptsOrders() || !NEW_ORDERS.includes(`${method} ${url}`)) return done();
    sendProblem(reply, 503, "no new orders are taken: features.acceptOrders is false");
  });
  const ordering = [...ORDER_ROUTES, ...PURCHASE_ROUTES, CART_ORDER];
  const forwarding = forwardRoutes(services, ordering, {
    // Drawn here, so that it can be named when the service dies with the order in its hands.
    prepare: (request) => ({ ...request, headers: { [ORDER_ID_HEADER]: timeOrderedId() } }),
    unknown: (route, reason, { headers, params }) => {
      const told = route.endsWith("/review") ? unknownReview : unknownPlacement;
      return told(reason, headers[ORDER_ID_HEADER] ?? params["id"]);
    },
  });
  void server.register(forwarding);
  void server.register(forwardRoutes(services, [...CART_ROUTES, ...MERCHANT_ROUTES]));
  const { files } = nodes;
  if (files) fileRoutes(server, files, (scope) => photoRoutes(scope, files, reviews));
  rankingRoutes(server, rank);
  liveRoutes(server, live);
  return {
    ...{ server, status, live, locks: administration.locks, traffic: administration.traffic },
    start: async () => {
      await services.start();
      await administration.start();
    },
    stop: async () => {
      await administration.stop();
      await server.close();
      await services.stop();
    },
  };
}

/** `POST /rankings`: ranks the merchants by the reviews there are now. Whoever asks meanwhile gets the same. */
function rankingRoutes(
  gateway: FastifyInstance,
  rank: () => Promise<readonly MerchantRank[]>,
): void {
  let underWay: Promise<readonly MerchantRank[]> | undefined;
  gateway.post("/rankings", async (_request, reply) => {
    underWay ??= rank().finally(() => (underWay = undefined));
    try {
      return { merchants: await underWay };
    } catch (error) {
      return sendProblem(reply, 503, `there is no ranking: ${(error as Error).message}`);
    }
  });
}

/** Counts are kept for a day. */
const MAX_MINUTES = 1_440;

const QUERY = {
  type: "object",
  additionalProperties: false,
  properties: { minutes: { type: "string", pattern: "^[1-9]\\d{0,3}$" } },
};

/**
 * `GET /live?minutes=15`: what was counted, of so many minutes up to the newest; 503 while it cannot be
 * read. A browser, which asks for HTML, gets a page that asks for that again and again.
 */
export function liveRoutes(
  gateway: FastifyInstance,
  live: (lastMinutes: number) => Promise<LiveStatus | undefined>,
): void {
  let page: PageFile | undefined;
  gateway.get<{ Querystring: { readonly minutes?: string } }>(
    "/live",
    { schema: { querystring: QUERY } },
    async ({ headers: { accept = "" }, query: { minutes = "15" } }, reply) => {
      void reply.header("vary", "accept").header("cache-control", "no-store");
      if (accept.includes("text/html")) {
        page ??= await livePage();
        return reply.headers(page.headers).send(page.body);
      }
      const status = await live(Math.min(Number(minutes), MAX_MINUTES));
      return status ?? sendProblem(reply, 503, "no orders are counted: it runs with --no-live");
    },
  );
}

/** What it loads is served with the dashboard. */
async function livePage(): Promise<PageFile> {
  const page = { title: "Orders, live", path: "/live", module: "live.js" };
  return (await dashboardFiles({ ...page, folder: DASHBOARD })).get("/live")!;
}

/** What a shard has beside its keys. */
interface Orders extends Record<string, number> {
  readonly orders: number;
}

/** What a node says of itself. */
export type NodeReport = AnyNodeReport<Orders>;
/** A node's member of a shard. */
export type ShardReport = AnyShardReport<Orders>;
/** The state of a shard at one moment: equal on all replicas that have applied the same index. */
export type StateReport = ShardReport["state"];

/** The cluster as its nodes report it at this moment. */
export interface ClusterStatus extends Omit<AnyClusterStatus, "shards" | "nodes"> {
  readonly shards: readonly ShardStatus[];
  readonly nodes: readonly NodeStatus[];
  readonly services: readonly ServiceStatus[];
  /** Of the process that counts orders; absent without one. */
  readonly live?: StreamerStatus;
}

/** A node at this moment. */
export type NodeStatus = AnyNodeStatus<Orders>;

/** A shard as its replicas report it at this moment. */
export interface ShardStatus extends Omit<AnyShardStatus, "state"> {
  /** Of the replica that has applied most, as are the keys. */
  readonly orders: number;
  /** With those of the merchants' lists and of idempotency. */
  readonly keys: number;
  /** Of all hashes, those that the ring gives to this shard: 0 to 1. */
  readonly shareOfRing: number;
  /** Of all orders, those that are here: 0 to 1; 0 when there is none. */
  readonly shareOfOrders: number;
}

/** How many orders each has, and how evenly they are spread. */
export function shardStatuses(
  ring: Pick<Locator, "shares">,
  seen: readonly AnyShardStatus<Orders>[],
): ShardStatus[] {
  const shares = ring.shares();
  const all = seen.reduce((sum, { state }) => sum + (state?.orders ?? 0), 0);
  return seen.map(({ state, ...shard }) => {
    const { orders = 0, keys = 0 } = state ?? {};
    const shareOfOrders = all === 0 ? 0 : orders / all;
    return { ...shard, orders, keys, shareOfRing: shares.get(shard.name) ?? 0, shareOfOrders };
  });
}

import {
  Administration,
  type AdministeredNodes,
  type AdministrationOptions,
} from "@quorate/cluster/administration";
import { createProblemServer, negotiateReads } from "@quorate/cluster/http";
import type { TlsFiles } from "@quorate/cluster/machines";
import type { ConnectedNodes } from "@quorate/cluster/nodes";
import type { BalancedServices } from "@quorate/cluster/services";
import type { pipelineProcess } from "@quorate/cluster/stream";
import type { Locator } from "@quorate/consistent-hashing";
import type { ClusterStatus } from "@quorate/food-ordering";
import { OrderGateway } from "@quorate/food-ordering/gateway";
import type { LiveStatus } from "@quorate/food-ordering/live";
import type { MerchantRank } from "@quorate/food-ordering/ranking";
import type { FastifyInstance } from "fastify";

export type {
  ClusterStatus,
  NodeReport,
  NodeStatus,
  ShardReport,
  ShardStatus,
  StateReport,
} from "@quorate/food-ordering";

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

/** A gateway on one machine or one of several: orders go to the services, all else is answered here. */
export function createGateway(options: GatewayOptions): Gateway {
  const { services, tls } = options;
  const orders = new OrderGateway(options);
  const server = createProblemServer(tls && { cert: tls.cert, key: tls.key });
  negotiateReads(server);
  const administration = new Administration<ClusterStatus>(server, {
    ...options,
    ...orders.administrationOptions(),
  });
  orders.addRoutes(server, administration.config);
  return {
    server,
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
      await server.close();
      await services.stop();
    },
  };
}

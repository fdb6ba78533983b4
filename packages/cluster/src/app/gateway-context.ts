/** The types with which a declaration builds its own gateway. */
import type { HealthEvent, LoadBalancer, LoadBalancerOptions } from "@quorate/load-balancer";
import type { FastifyInstance } from "fastify";
import type {
  AdministeredNodes,
  Administration,
  AdministrationOptions,
} from "../gateway/administration/administration.ts";
import type { AdministeredStatus } from "../gateway/administration/status.ts";
import type { ServiceStatus } from "../gateway/service-balancer.ts";
import type { ClusterNodes } from "../nodes/cluster-nodes.ts";
import type { ConnectedNodes } from "../nodes/connected-nodes.ts";
import type { HelperProcess } from "../nodes/machines/remote-cluster.ts";
import type { TlsFiles } from "../nodes/machines/certificates.ts";

/** An HTTP gateway. The cluster makes `server` listen. */
export interface AppGateway {
  readonly server: FastifyInstance;
  /** Called after the nodes have started. */
  start(): Promise<void>;
  /** Called before the nodes stop. It closes `server`. */
  stop(): Promise<void>;
}

/** The gateway that `createGateway` returns. */
export interface StandardGateway extends AppGateway {
  /** The gateway's view of the shared settings, the locks and its traffic. */
  readonly administration: Pick<Administration, "config" | "locks" | "traffic">;
  /** The instances of each service, by its declared name. */
  readonly services: Readonly<Record<string, ServiceInstances>>;
}

/** The instances of one service, as a gateway sees them. */
export interface ServiceInstances {
  /** Returns the expected instances in their order, followed by any other registered ones. */
  status(): ServiceStatus[];
  /** Subscribes to instances leaving or rejoining the rotation. */
  onChange(listener: (event: HealthEvent) => void): () => void;
}

/** Options for `Administration` that come from `StartOptions` or `cluster.toml`. */
export type GatewayAccess = Pick<
  AdministrationOptions,
  "others" | "isDemo" | "tokens" | "localToken" | "routeRoles" | "alerts" | "log" | "rateLimit"
>;

/** Customizes a load balancer. `defaults` has the endpoints, the health check and the limits. */
export type CreateBalancer = (defaults: LoadBalancerOptions) => LoadBalancer;

/** Additions to the standard gateway. */
export interface GatewayExtensions<
  Status extends AdministeredStatus = AdministeredStatus,
> extends Pick<AdministrationOptions<Status>, "status" | "metrics" | "writes" | "notice" | "page"> {
  readonly createBalancer?: CreateBalancer;
}

/** The cluster as a gateway sees it, on one machine or on several. */
export interface GatewayContext<Settings extends object = object> {
  readonly nodes: AdministeredNodes & ConnectedNodes;
  readonly settings: Settings;
  /** Set if the gateway must serve HTTPS. */
  readonly tls: TlsFiles | undefined;
  /** A custom gateway must pass these to `Administration`, or its admin routes accept no token. */
  readonly administration: GatewayAccess;
  /** The background processes by their declared name. */
  readonly processes: Readonly<Record<string, readonly HelperProcess[]>>;
  /** Set if the whole cluster runs on this machine. */
  readonly local?: { readonly dataDirectory: string; readonly nodes: ClusterNodes<Settings> };
  /** Creates the standard gateway. Add your own routes to its `server`. */
  createGateway<Status extends AdministeredStatus = AdministeredStatus>(
    extensions?: GatewayExtensions<Status>,
  ): StandardGateway;
}

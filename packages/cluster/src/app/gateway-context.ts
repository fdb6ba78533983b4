/** The types with which a declaration builds its own gateway. */
import type { LoadBalancer, LoadBalancerOptions } from "@quorate/load-balancer";
import type { FastifyInstance } from "fastify";
import type {
  AdministeredNodes,
  AdministrationOptions,
} from "../gateway/administration/administration.ts";
import type { BalancedServices } from "../gateway/balanced-services.ts";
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

/** Options for `Administration` that come from `StartOptions` or `cluster.toml`. */
export type GatewayAccess = Pick<
  AdministrationOptions,
  "others" | "isDemo" | "tokens" | "localToken" | "routeRoles" | "alerts" | "log" | "rateLimit"
>;

/** Customizes a load balancer. `defaults` has the endpoints, the health check and the limits. */
export type CreateBalancer = (defaults: LoadBalancerOptions) => LoadBalancer;

/** Additions to the standard gateway. */
export interface GatewayExtensions extends Pick<
  AdministrationOptions,
  "status" | "metrics" | "writes" | "notice" | "page"
> {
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
  /** Creates a balancer over the instances of a service with routes. The caller starts and stops it. */
  balance(service: string, createBalancer?: CreateBalancer): BalancedServices;
  /** Creates the standard gateway. Add your own routes to its `server`. */
  createGateway(extensions?: GatewayExtensions): AppGateway;
}

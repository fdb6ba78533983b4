/** The standard gateway of a declared cluster, and the context from which a custom one is built. */
import type { LoadBalancer, LoadBalancerOptions } from "@quorate/load-balancer";
import { messageOf } from "@quorate/runtime/options";
import type { FastifyInstance } from "fastify";
import {
  type AdministeredNodes,
  Administration,
  type AdministrationOptions,
  fileRoutes,
} from "../gateway/administration/index.ts";
import { createProblemServer } from "../gateway/http/index.ts";
import { BalancedServices, forwardRoutes, type ServiceProcess } from "../gateway/services.ts";
import type { ClusterNodes, ConnectedNodes, HelperProcess } from "../nodes/index.ts";
import type { TlsFiles } from "../nodes/machines/index.ts";
import { type ClusterPlan, invalid } from "./cluster-plan.ts";
import type { Route } from "./declaration.ts";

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
  "others" | "isDemo" | "tokens" | "alerts" | "log" | "rateLimit"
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
  /** A custom gateway must pass these to `Administration`, or it has no authentication. */
  readonly administration: GatewayAccess;
  /** The background processes by their declared name. */
  readonly processes: Readonly<Record<string, readonly HelperProcess[]>>;
  /** Set if the whole cluster runs on this machine. */
  readonly local?: { readonly dataDirectory: string; readonly nodes: ClusterNodes<Settings> };
  /** Creates a balancer over the instances of a service. The caller starts and stops it. */
  balance(service: string, createBalancer?: CreateBalancer): BalancedServices;
  /** Creates the standard gateway. Add your own routes to its `server`. */
  createGateway(extensions?: GatewayExtensions): AppGateway;
}

/** The parts of the context that differ between one machine and several. */
interface Environment extends Omit<GatewayContext, "balance" | "createGateway"> {
  /** The instances that each service should have, by its declared name. */
  readonly instances: Readonly<Record<string, readonly ServiceProcess[]>>;
}

/** Creates the declared gateway, or the standard one. */
export async function createAppGateway(
  plan: ClusterPlan,
  { instances, ...environment }: Environment,
): Promise<AppGateway> {
  const context: GatewayContext = {
    ...environment,
    balance: (name, createBalancer) => {
      const registeredAs = plan.kind(name).service?.registeredAs ?? name;
      return BalancedServices.registered(registeredAs, environment.nodes, instances[name], {
        createBalancer,
      });
    },
    createGateway: (extensions = {}) => standardGateway(plan, context, extensions),
  };
  const { gateway } = plan.declaration;
  const created = await (gateway ? gateway(context) : context.createGateway());
  try {
    await created.server.ready();
  } catch (error) {
    if (Reflect.get(Object(error), "code") !== "FST_ERR_DUPLICATED_ROUTE") throw error;
    const problem = "a route collides with another service's or with one of the gateway's own";
    throw invalid(`${problem}; choose another path: ${messageOf(error)}`);
  }
  return created;
}

/** Forwards the declared routes, and serves the dashboard, metrics and administration routes. */
function standardGateway(
  plan: ClusterPlan,
  context: GatewayContext,
  { createBalancer, page, ...extensions }: GatewayExtensions,
): AppGateway {
  const { nodes, tls } = context;
  const server = createProblemServer(tls && { cert: tls.cert, key: tls.key });
  const services = plan.kinds.flatMap(({ name, service }) => {
    if (!service) return [];
    const routes = Object.entries(service.routes ?? {});
    return [{ routes, balancer: context.balance(name, createBalancer) }];
  });
  const balancers = services.map(({ balancer }) => balancer);
  const administration = new Administration(server, {
    ...extensions,
    ...context.administration,
    ...(balancers.length > 0 && { services: combined(balancers) }),
    nodes,
    page: { title: plan.declaration.name, ...page },
  });
  for (const { balancer, routes } of services) {
    const names = routes.map(([name]) => name);
    const idempotencyKeyRoutes = routes
      .filter(([, route]) => declaresIdempotencyKey(route))
      .map(([name]) => name);
    void server.register(forwardRoutes(balancer, names, { idempotencyKeyRoutes }));
  }
  if (nodes.files) fileRoutes(server, nodes.files);
  return {
    server,
    start: async () => {
      await Promise.all(balancers.map((balancer) => balancer.start()));
      await administration.start();
    },
    stop: async () => {
      await administration.stop();
      await server.close();
      await Promise.all(balancers.map((balancer) => balancer.stop()));
    },
  };
}

/** A retry with the same key is safe only if the handler deduplicates, as its schema promises. */
function declaresIdempotencyKey(route: Route): boolean {
  if (typeof route === "function") return false;
  const { properties = {} } = (route.schemas?.headers ?? {}) as { readonly properties?: object };
  return "idempotency-key" in properties;
}

/** Presents the instances of all services as one list, for the status and the dashboard. */
function combined(
  balancers: readonly BalancedServices[],
): NonNullable<AdministrationOptions["services"]> {
  return {
    processes: balancers.flatMap(({ processes }) => processes),
    status: () => balancers.flatMap((balancer) => balancer.status()),
    latencySums: () =>
      balancers
        .map((balancer) => balancer.latencySums())
        .reduce((a, b) => ({
          count: a.count + b.count,
          queueMs: a.queueMs + b.queueMs,
          processingMs: a.processingMs + b.processingMs,
          transmissionMs: a.transmissionMs + b.transmissionMs,
        })),
  };
}

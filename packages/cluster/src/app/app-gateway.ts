/** The standard gateway of a declared cluster, and the context from which a custom one is built. */
import { createRegistry } from "@quorate/registry";
import { is, messageOf, type OptionRules } from "@quorate/runtime/options/internal";
import type { FastifyInstance } from "fastify";
import { ChangeRejected } from "../cluster-error.ts";
import {
  Administration,
  type AdministrationOptions,
} from "../gateway/administration/administration.ts";
import { fileRoutes } from "../gateway/administration/file-routes.ts";
import type { AdministeredStatus } from "../gateway/administration/status.ts";
import { awaitQuietPort } from "../gateway/http/connections.ts";
import { createProblemServer } from "../gateway/http/problem-server.ts";
import { RECEIVERS, traceAsService } from "../gateway/http/request-tracing.ts";
import type { ServiceBalancer, ServiceProcess } from "../gateway/service-balancer.ts";
import { BalancedServices } from "../gateway/balanced-services.ts";
import { forwardRoutes } from "../gateway/forward-routes.ts";
import type { SupervisedProcess } from "../supervisor/supervised-process.ts";
import { type ClusterPlan, invalid, MAX_REQUEST_TIMEOUT_MS, validate } from "./cluster-plan.ts";
import type { Route, RouteHandler, ServiceDeclaration } from "./declaration.ts";
import type {
  AppGateway,
  CreateBalancer,
  GatewayContext,
  GatewayExtensions,
  StandardGateway,
} from "./gateway-context.ts";
import { connectCoordination } from "../nodes/coordination.ts";
import { holdRequests } from "./hold-requests.ts";
import { jobRoutes } from "../gateway/administration/job-routes.ts";
import { RequestedRestarts } from "./requested-restarts.ts";
import { restartRoute } from "./restart-route.ts";
import type { InstanceState, RestartTarget } from "./rolling-restart.ts";
import { storeRoutes } from "./store-routes.ts";
import { withoutParts } from "./stored-parts.ts";

/** The parts of the context that differ between one machine and several. */
interface Environment extends Omit<GatewayContext, "createGateway"> {
  /** The instances that each service should have, by its declared name. */
  readonly instances: Readonly<Record<string, readonly ServiceProcess[]>>;
  /** Creates a temporary instance of a service, on one machine. */
  readonly createSpare?: ((service: string) => SupervisedProcess) | undefined;
  /** The service instances that `up --watch` reloads. */
  readonly watched?: readonly SupervisedProcess[] | undefined;
  /** The name of the service or background process that a debugger may pause. */
  readonly inspected?: string | undefined;
}

/** Adds a service's routes to a server, and returns the balancer over its instances. */
type Forward = (
  server: FastifyInstance,
  name: string,
  service: ServiceDeclaration,
  createBalancer: CreateBalancer | undefined,
) => ServiceBalancer;

const EXTENSIONS: OptionRules<GatewayExtensions> = {
  status: is.function,
  metrics: is.function,
  writes: is.object(),
  notice: is.function,
  page: is.object(),
  createBalancer: is.function,
};

/** Creates the declared gateway, or the standard one. */
export async function createAppGateway(
  plan: ClusterPlan,
  { instances, createSpare, watched, inspected, ...environment }: Environment,
): Promise<AppGateway> {
  const { nodes, tls } = environment;
  const { requestTimeoutMs } = plan;
  // Imported only if a service needs it, because the proxy's HTTP client is slow to load.
  const proxied = plan.kinds.some(({ service }) => service?.fetch)
    ? await import("../gateway/proxied-service.ts")
    : undefined;
  const forward: Forward = (server, name, service, createBalancer) => {
    const { fetch, registeredAs = name, path = "/", isPublic = false, proxy } = service;
    const endpoints = createRegistry(nodes.coordination).endpoints(registeredAs);
    const expected = instances[name] ?? [];
    if (fetch) {
      const timeoutMs = name === inspected ? MAX_REQUEST_TIMEOUT_MS : requestTimeoutMs;
      const options = {
        name,
        path,
        isPublic,
        proxy,
        tls,
        requestTimeoutMs: timeoutMs,
        createBalancer,
      };
      return proxied!.proxyService(server, endpoints, expected, options);
    }
    const options = { createBalancer, requestTimeoutMs };
    const balancer = new BalancedServices(endpoints, nodes.known.transport, expected, options);
    forwardDeclaredRoutes(server, name, service, balancer);
    return balancer;
  };
  const { gateway, alerts } = plan.declaration;
  const context: GatewayContext = {
    ...environment,
    administration: {
      ...environment.administration,
      ...(alerts && { alerts: { ...alerts, ...environment.administration.alerts } }),
    },
    settings: withoutParts(environment.settings),
    createGateway: <Status extends AdministeredStatus>(given?: GatewayExtensions<Status>) => {
      const extensions = validate.options<GatewayExtensions<Status>>(
        "createGateway",
        given,
        EXTENSIONS,
      );
      return standardGateway(
        plan,
        context,
        { forward, createSpare, watched, inspected },
        extensions,
      );
    },
  };
  const created = await (gateway ? gateway(context) : context.createGateway());
  RECEIVERS.set(created.server, { role: "gateway" });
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
function standardGateway<Status extends AdministeredStatus>(
  plan: ClusterPlan,
  context: GatewayContext,
  {
    forward,
    createSpare,
    watched,
    inspected,
  }: Pick<Environment, "createSpare" | "watched" | "inspected"> & { readonly forward: Forward },
  { createBalancer, page, ...extensions }: GatewayExtensions<Status>,
): StandardGateway {
  const { nodes, tls } = context;
  const { requestTimeoutMs, format } = plan;
  const server = createProblemServer(tls && { cert: tls.cert, key: tls.key }, { requestTimeoutMs });
  const balancers = new Map<string, ServiceBalancer>();
  for (const { name, service } of plan.kinds) {
    if (!service) continue;
    const balancer = forward(server, name, service, createBalancer);
    balancer.repeats.protectsLast = service.protectLastInstance ?? false;
    balancers.set(name, balancer);
  }
  const restarts = new RequestedRestarts(
    connectCoordination(nodes.known.ids, nodes.known.transport),
  );
  const administration = new Administration(server, {
    isRestarting: (id) => restarts.explains(id),
    ...extensions,
    ...context.administration,
    ...(balancers.size > 0 && { services: combined(balancers) }),
    nodes,
    page: { title: plan.declaration.name, ...page },
    isPrefixed: format.adminPath !== undefined,
  });
  if (watched || inspected) {
    holdRequests(server, watched ?? [], combined(balancers), requestTimeoutMs, inspected);
  }
  let hasStarted = false;
  const stopRestarts = restartRoute(server, nodes.coordination, (name) => {
    // An instance that stops during its first start would make the cluster's start fail.
    if (!hasStarted) throw new ChangeRejected("the gateway is still starting: try again");
    const balancer = balancers.get(plan.kind(name).name);
    if (!balancer) return backgroundTarget(name, context.processes[name] ?? []);
    return { ...serviceTarget(name, balancer), createSpare: createSpare?.bind(undefined, name) };
  });
  storeRoutes(server, nodes.stores);
  jobRoutes(server, nodes);
  const { files } = nodes;
  const prefix = format.adminPath ?? "";
  if (files) void server.register(async (scope) => fileRoutes(scope, files), { prefix });
  return {
    server,
    administration,
    services: Object.fromEntries(balancers),
    start: async () => {
      void restarts.start();
      await Promise.all([...balancers.values()].map((balancer) => balancer.start()));
      await administration.start();
      hasStarted = true;
    },
    stop: async () => {
      await stopRestarts();
      await administration.stop();
      await awaitQuietPort(server.server);
      await server.close();
      await restarts.stop();
      await Promise.all([...balancers.values()].map((balancer) => balancer.stop()));
    },
  };
}

function serviceTarget(name: string, balancer: ServiceBalancer): RestartTarget {
  const stateOf = (id: string): InstanceState => {
    const { state, restarts = 0, reason } = balancer.status().find((each) => each.id === id) ?? {};
    return { isReady: state === "healthy" && reason === undefined, restarts, reason };
  };
  return { name, isService: true, ids: balancer.processes.map(({ id }) => id), stateOf };
}

function backgroundTarget(name: string, all: GatewayContext["processes"][string]): RestartTarget {
  const stateOf = (id: string): InstanceState => {
    const { isUp, restarts, downReason } = all.find((each) => each.id === id)!;
    return { isReady: isUp, restarts, reason: downReason };
  };
  return { name, isService: false, ids: all.map(({ id }) => id), stateOf };
}

function forwardDeclaredRoutes(
  server: FastifyInstance,
  service: string,
  { routes = {}, isPublic = false }: ServiceDeclaration,
  balancer: BalancedServices,
): void {
  const names = Object.keys(routes);
  const routesWhere = (test: (route: Exclude<Route, RouteHandler>) => boolean): string[] =>
    names.filter((name) => typeof routes[name] === "object" && test(routes[name]));
  const idempotencyKeyRoutes = routesWhere(declaresIdempotencyKey);
  const repeatableRoutes = routesWhere(({ isRepeatable = false }) => isRepeatable);
  const options = { isPublic, idempotencyKeyRoutes, repeatableRoutes };
  const forwarded = forwardRoutes(balancer, names, options);
  void server.register(async (scope) => {
    traceAsService(scope, service);
    await forwarded(scope);
  });
}

/** A retry with the same key is safe only if the handler deduplicates, as its schema promises. */
function declaresIdempotencyKey(route: Exclude<Route, RouteHandler>): boolean {
  const { properties = {} } = (route.schemas?.headers ?? {}) as { readonly properties?: object };
  return "idempotency-key" in properties;
}

/** Presents the instances of all services as one list, for the status and the dashboard. */
function combined(
  services: ReadonlyMap<string, ServiceBalancer>,
): NonNullable<AdministrationOptions["services"]> {
  const balancers = [...services.values()];
  return {
    processes: balancers.flatMap(({ processes }) => processes),
    status: () =>
      [...services].flatMap(([service, balancer]) =>
        balancer.status().map((instance) => ({ ...instance, service })),
      ),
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

import { is } from "@quorate/runtime/options/internal";
import type { AddressInfo } from "node:net";
import { validate } from "../../cluster-error.ts";
import type { JoinedCluster } from "../../nodes/joined-cluster.ts";
import type { SupervisedProgram } from "../../supervisor/supervised-program.ts";
import { problem, respond } from "./answers.ts";
import { Api, type ApiRoute, type ApiRoutes, TRANSPORT_PORT } from "./api.ts";
import { createProblemServer } from "./problem-server.ts";
import { registerInstance } from "./registration.ts";
import { RECEIVERS } from "./request-tracing.ts";
import { REQUEST_TIMEOUT_MS } from "./service-protocol.ts";

const HOST = "127.0.0.1";
const READY = "GET /health/ready";

/**
 * Starts a service and registers it, so that `BalancedServices` finds it. The routes are served
 * over the cluster's transport, and over HTTP on a free port of 127.0.0.1.
 *
 * Unless `routes` has them, adds `GET /health/live`, and `GET /health/ready` (also `/health`), which
 * is the gateway's health check. A store without a leader does not affect readiness, because it
 * affects all instances equally.
 *
 * @param service The name that all instances of the service register under.
 */
export async function startRegisteredApi(
  service: string,
  routes: ApiRoutes,
  cluster: JoinedCluster,
  requestTimeoutMs: number = REQUEST_TIMEOUT_MS,
): Promise<SupervisedProgram> {
  validate.argument("service", service, is.nonEmptyString);
  const { transport } = cluster.nodes;
  let isReady = true;
  const builtIn = healthRoutes(() => isReady);
  const served = { ...builtIn, ...routes };
  const ready: ApiRoute = {
    ...served[READY]!,
    handle: (request) => (isReady ? served : builtIn)[READY]!.handle(request),
  };
  const api = new Api({ ...served, [READY]: ready }, { requestTimeoutMs });
  const stopServing = api.serve(transport);
  const server = createProblemServer(undefined, { requestTimeoutMs });
  for (const receiver of [api, server]) RECEIVERS.set(receiver, { role: "service", service });
  api.serveHttp(server);
  await server.listen({ host: HOST, port: 0 });
  const instance = {
    port: (server.server.address() as AddressInfo).port,
    metadata: { [TRANSPORT_PORT]: String(transport.address.port) },
    failHealthCheck: () => void (isReady = false),
    close: async () => {
      await Promise.all([server.close(), api.settled()]);
      stopServing();
    },
  };
  return registerInstance(service, instance, cluster);
}

export function healthRoutes(isReady: () => boolean): ApiRoutes {
  const schemas = {};
  const ready = {
    schemas,
    handle: async () =>
      isReady() ? respond(200, { status: "ready" }) : problem(503, "the service is shutting down"),
  };
  return {
    "GET /health": ready,
    [READY]: ready,
    "GET /health/live": { schemas, handle: async () => respond(200, { status: "live" }) },
  };
}

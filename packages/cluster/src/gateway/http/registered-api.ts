import { createRegistry } from "@quorate/registry";
import { pause, systemClock } from "@quorate/runtime";
import type { AddressInfo } from "node:net";
import type { JoinedCluster } from "../../nodes/parts.ts";
import type { SupervisedProgram } from "../../supervisor/supervised-program.ts";
import { answered, problem } from "./answers.ts";
import { Api, type ApiRoutes, TRANSPORT_PORT } from "./api.ts";
import { createProblemServer } from "./problem-server.ts";

const HOST = "127.0.0.1";
/** How long one that died without a word stays registered; a gateway's own checks are faster. */
const TTL_SECONDS = 5;
/** Where nobody answers, such as when all nodes are gone too, it just stays registered for its time. */
const LEAVE_TIMEOUT_MS = 1_000;
/** Longer than a gateway's watch and two of its checks take. */
const DRAIN_MS = 2_000;

/**
 * A service that `BalancedServices` find: its routes over the cluster's transport, and by HTTP on a free port of
 * 127.0.0.1. It has others besides. `GET /health/live`: the process answers. `GET /health/ready`, and `/health`: it
 * wants requests, else 503. That its stores have no leader is no reason: another service would not have them either.
 *
 * @param service the name that all services of its kind register under
 */
export async function startRegisteredApi(
  service: string,
  routes: ApiRoutes,
  { id, host, priority = 0, nodes, coordination }: JoinedCluster,
): Promise<SupervisedProgram> {
  const { transport } = nodes;
  let isReady = true;
  const api = new Api({ ...routes, ...healthRoutes(() => isReady) });
  const stopServing = api.serve(transport);
  const server = createProblemServer();
  api.serveHttp(server);
  await server.listen({ host: HOST, port: 0 });
  const { port } = server.server.address() as AddressInfo;
  const metadata = { [TRANSPORT_PORT]: String(transport.address.port) };
  const registration = await createRegistry(coordination).register(
    { service, id, host, port, metadata, priority },
    { ttlSeconds: TTL_SECONDS },
  );
  return {
    // It goes on with what still comes until the gateways have seen that it is registered no more.
    drain: async () => {
      await registration.deregister();
      isReady = false;
      await pause(systemClock, DRAIN_MS, []);
    },
    stop: async () => {
      isReady = false;
      const left = registration.deregister();
      await Promise.race([left, pause(systemClock, LEAVE_TIMEOUT_MS, [])]);
      await server.close();
      stopServing();
    },
  };
}

/** @internal */
export function healthRoutes(isReady: () => boolean): ApiRoutes {
  const schemas = {};
  const ready = {
    schemas,
    handle: async () =>
      isReady() ? answered(200, { status: "ready" }) : problem(503, "it is on its way out"),
  };
  return {
    "GET /health": ready,
    "GET /health/ready": ready,
    "GET /health/live": { schemas, handle: async () => answered(200, { status: "live" }) },
  };
}

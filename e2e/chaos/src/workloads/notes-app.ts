/**
 * The application of the `http` workload, and the program of its processes. Its notes are stored on
 * the nodes under test. Its own single node holds only the service registry.
 */
import { defineCluster, respond, type ServiceDeclaration, uncommitted } from "@quorate/cluster/app";
import { createKvClient, type ExtendedKvClient } from "@quorate/kv";
import { createLoadBalancer } from "@quorate/load-balancer";
import { createTcpTransport, type TcpAddress } from "@quorate/transport/tcp";

/** The location of the store under test. */
export type NotesSettings = {
  readonly target: {
    readonly clusterId: string;
    readonly addresses: Readonly<Record<string, TcpAddress>>;
    readonly store: string;
  };
};

export const REQUEST_TIMEOUT_MS = 1_500;
/** Shorter than the request timeout, so that a handler can report a write as rejected. */
const STORE_TIMEOUTS = { timeoutMs: 1_000, attemptTimeoutMs: 500 };
const STATUS_OF = { committed: 204, rejected: 503, unknown: 504 };

/** Set in a service's process before it accepts requests. */
let notes: ExtendedKvClient;

const start: NonNullable<ServiceDeclaration<string, NotesSettings>["start"]> = async (context) => {
  const { clusterId, addresses: peers, store } = context.settings.target;
  const transport = createTcpTransport({ nodeId: context.id, clusterId, peers });
  await transport.start();
  notes = createKvClient({ nodes: Object.keys(peers), store, ...STORE_TIMEOUTS }, { transport });
  return {
    stop: async () => {
      await notes.stop();
      await transport.stop();
    },
  };
};

/**
 * Each service serves `GET` and `PUT /SERVICE/KEY` on the same notes. A `PUT` has its value in
 * `?value=`, or in the body as a JSON string.
 */
export const NOTES_APP = await defineCluster<string, NotesSettings>({
  name: "notes",
  program: import.meta.url,
  stores: ["unused"],
  locks: false,
  requestTimeoutMs: REQUEST_TIMEOUT_MS,
  settings: { create: (requested) => requested as NotesSettings },
  // The default policy avoids a slow instance, so few requests would be caught in a pause.
  gateway: (context) =>
    context.createGateway({
      createBalancer: (defaults) => createLoadBalancer({ ...defaults, policy: "round-robin" }),
    }),
  services: {
    routes: {
      start,
      routes: {
        "GET /routes/:key": async ({ params }) =>
          respond(200, (await notes.getString(params["key"]!)) ?? null),
        "PUT /routes/:key": async ({ params, query, body }) => {
          const outcome = await notes.put(params["key"]!, (query["value"] ?? body) as string);
          return outcome.kind === "committed" ? respond(200, null) : uncommitted(outcome);
        },
      },
    },
    fetch: {
      start,
      path: "/fetch",
      fetch: async (request) => {
        const { pathname, searchParams } = new URL(request.url);
        const key = pathname.slice("/fetch/".length);
        if (request.method === "GET") return Response.json((await notes.getString(key)) ?? null);
        const value = searchParams.get("value") ?? ((await request.json()) as string);
        // Like most handlers, this one ignores `request.signal`, so an abandoned write still runs.
        const { kind } = await notes.put(key, value);
        return new Response(null, { status: STATUS_OF[kind] });
      },
    },
  },
});

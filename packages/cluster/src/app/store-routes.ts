/** The routes of the `store` commands. Even a read needs the admin role, because it exposes stored data. */
import { isUtf8 } from "node:buffer";
import { ALL_KEYS, type ExtendedKvClient, type KvClient } from "@quorate/kv";
import type { FastifyInstance } from "fastify";
import { needs } from "../gateway/administration/route-roles.ts";
import { sendProblem } from "../gateway/http/answers.ts";
import { ADMIN_PATH } from "../gateway/http/service-protocol.ts";
import { invalid } from "./cluster-plan.ts";
import { committed } from "./responses.ts";

/** A key's entry. A value that is not UTF-8 is in `base64` instead of `value`. */
export interface ShownEntry {
  readonly value?: string;
  readonly base64?: string;
  readonly modRevision: number;
}

interface OneStore {
  readonly Params: { readonly store: string };
}
interface OneKey extends OneStore {
  readonly Querystring: { readonly key: string };
}

/** The metadata of `kv` and `sharding`, and the records of `transactions`. */
const RESERVED_PREFIXES = [
  "\0",
  "transactions/locks/",
  "transactions/prepared/",
  "transactions/decisions/",
];
/** Above the limit of a store's write, so that the store is the one to reject it. */
const MAX_BODY_BYTES = 4 * 2 ** 20;
/**
 * After a compaction, each command frees only a few thousand versions. `reclaim` therefore sends
 * `disarm`, which clears the quota alarm and changes no key, this many times.
 */
const SWEEPS = 32;
const querystring = {
  type: "object",
  required: ["key"],
  additionalProperties: false,
  properties: { key: { type: "string", minLength: 1 } },
};
const body = {
  type: "object",
  required: ["value"],
  additionalProperties: false,
  properties: { value: { type: "string" } },
};

/**
 * The routes always have the admin prefix, so that they cannot collide with those of a service.
 *
 * @param stores the application's stores, which do not include the coordination store
 */
export function storeRoutes(gateway: FastifyInstance, stores: ReadonlyMap<string, KvClient>): void {
  const path = `${ADMIN_PATH}/stores/:store`;
  const storeOf = ({ store }: OneStore["Params"]): KvClient => {
    const found = stores.get(store);
    if (found) return found;
    throw invalid(`unknown store ${store}; the cluster has ${[...stores.keys()].join(", ")}`);
  };
  gateway.get<OneKey>(
    `${path}/key`,
    needs("admin", { schema: { querystring } }),
    async (request, reply) => {
      const entry = await storeOf(request.params).get(request.query.key);
      if (!entry) return sendProblem(reply, 404, "the key does not exist");
      const bytes = Buffer.from(entry.value);
      const value = isUtf8(bytes) ? { value: String(bytes) } : { base64: bytes.toString("base64") };
      void reply.header("cache-control", "no-store");
      return { ...value, modRevision: entry.modRevision } satisfies ShownEntry;
    },
  );
  gateway.put<OneKey & { readonly Body: { readonly value: string } }>(
    `${path}/key`,
    needs("admin", { schema: { querystring, body }, bodyLimit: MAX_BODY_BYTES }),
    async (request) => {
      const key = writable(request.query.key);
      const { revision } = committed(await storeOf(request.params).put(key, request.body.value));
      return { revision };
    },
  );
  gateway.delete<OneKey>(
    `${path}/key`,
    needs("admin", { schema: { querystring } }),
    async ({ params, query }) => {
      const { deleted } = committed(await storeOf(params).delete(writable(query.key)));
      return { deleted };
    },
  );
  gateway.post<OneStore>(`${path}/reclaim`, needs("admin"), async ({ params }) => {
    // The nodes create their clients with `createKvClient`.
    const store = storeOf(params) as ExtendedKvClient;
    const { revision } = await store.range(ALL_KEYS, { countOnly: true });
    // `compact` would retain the values that the last revision deleted.
    committed(await store.advanceRevision(revision + 1));
    const disarms = await Promise.all(Array.from({ length: SWEEPS }, () => store.disarm()));
    for (const outcome of disarms) committed(outcome);
    return { revision: revision + 1 };
  });
}

function writable(key: string): string {
  const prefix = RESERVED_PREFIXES.find((each) => key.startsWith(each));
  if (prefix === undefined) return key;
  throw invalid(`keys that start with ${JSON.stringify(prefix)} are reserved for Quorate`);
}

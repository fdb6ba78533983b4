import { describeValue } from "@quorate/runtime/options/internal";
import { StoreError } from "./store-error.ts";

/** Values that are passed by mistake, each recognized by its methods. The first match wins. */
const KNOWN_VALUES: readonly (readonly [description: string, methods: readonly string[]])[] = [
  ["a promise (is an await missing?)", ["then"]],
  ["a lock store", ["openSession", "whenGone"]],
  ["a client of @quorate/kv (use createQuorateStore)", ["grantLease", "transaction"]],
  ["a node from startKvNode() (connect to it first)", ["leave", "stop"]],
  ["an etcd3 client (use createEtcdStore)", ["namespace", "lease"]],
  ["a ZooKeeper client", ["getChildren", "getData"]],
  ["a client of npm zookeeper", ["get_children"]],
  ["a Redis client (use createRedisStore)", ["duplicate", "eval"]],
  ["an Upstash REST client (connect to its rediss:// URL)", ["evalsha", "createScript"]],
  ["a node-redis pool", ["evalSha", "execute"]],
  ["a pipeline or transaction", ["eval", "exec"]],
  ["a leased or wrapped node-redis client", ["evalSha"]],
  ["a client of an unsupported Redis library or version", ["evalsha"]],
  ["a PostgreSQL client (use createPostgresStore)", ["query", "end"]],
  ["a postgres.js client (use createPostgresStore)", ["unsafe", "begin"]],
  ["a store from startLocalKv() (pass `await kv.client()`)", ["client"]],
];

/** Returns whether `value` has all of these methods. */
export function hasMethods(value: unknown, methods: readonly string[]): boolean {
  const members = (value ?? {}) as Record<string, unknown>;
  return methods.every((method) => typeof members[method] === "function");
}

/** Creates the error for an unsupported client. `requirement` states what to pass instead. */
export function wrongClient(
  requirement: string,
  client: unknown,
  description: string = describeClient(client),
): StoreError {
  return new StoreError("invalid-option", `${requirement}, not ${description}`);
}

function describeClient(client: unknown): string {
  // A connection string may contain a password.
  if (typeof client === "string") return "a string";
  const known = KNOWN_VALUES.find(([, methods]) => hasMethods(client, methods));
  if (known) return known[0];
  if (Array.isArray(client)) return "an array";
  const className = typeof client === "object" ? client?.constructor?.name : undefined;
  if (className && className !== "Object") return `an instance of ${className}`;
  const isOptions = ["url", "host", "port"].some((key) => key in Object(client));
  return isOptions ? "connection options (create a client from them)" : describeValue(client);
}

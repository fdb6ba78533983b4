import { StoreError } from "../store/store-error.ts";
import { hasMethods, wrongClient } from "../store/wrong-client.ts";
import type { ConnectZooKeeper, ZooKeeperClient } from "./zookeeper-client.ts";

const REQUIREMENT =
  "createZooKeeperStore takes a function that returns a new client of npm node-zookeeper-client, " +
  "such as `(sessionTimeout) => zookeeper.createClient(servers, { sessionTimeout })`";

const CLIENT_METHODS = [
  "connect",
  "close",
  "getSessionTimeout",
  "on",
  "create",
  "remove",
  "getData",
  "getChildren",
  "transaction",
];

/** Names of errors that indicate a bug in `connect`. The client asserts that its arguments fit. */
const PROGRAMMING_ERRORS: readonly unknown[] = ["TypeError", "ReferenceError", "AssertionError"];

/**
 * Validates `connect` as far as is possible without calling it, and returns a wrapper that
 * validates each client. Both throw `invalid-option`, which the locks do not retry.
 */
export function checkedConnect(connect: ConnectZooKeeper): ConnectZooKeeper {
  if (typeof connect !== "function") throw wrongClient(REQUIREMENT, connect);
  const mistake = describeMistake(connect);
  if (mistake) throw new StoreError("invalid-option", `${REQUIREMENT}, not ${mistake}`);
  return (sessionTimeoutMs) => {
    const client = createClient(connect, sessionTimeoutMs);
    if (hasMethods(client, CLIENT_METHODS)) return client;
    throw wrongClient(`${REQUIREMENT}; it must return such a client`, client);
  };
}

function describeMistake(connect: ConnectZooKeeper): string | undefined {
  if (Reflect.get(connect, Symbol.toStringTag) === "AsyncFunction") return "an async function";
  if (connect.name === "createClient" && connect.length === 2) return "createClient itself";
  if (/^class\b/.test(String(connect))) return `the class ${connect.name}`;
  return undefined;
}

function createClient(connect: ConnectZooKeeper, sessionTimeoutMs: number): ZooKeeperClient {
  try {
    return connect(sessionTimeoutMs);
  } catch (cause) {
    const { name, message = "see the cause" } = (cause ?? {}) as Partial<Error>;
    const code = PROGRAMMING_ERRORS.includes(name) ? "invalid-option" : "unreachable";
    throw new StoreError(code, `cannot create a ZooKeeper client: ${message}`, { cause });
  }
}

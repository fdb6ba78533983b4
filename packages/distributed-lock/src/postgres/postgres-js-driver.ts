import { connect } from "node:net";
import { StoreError } from "../store/store-error.ts";
import type { PostgresJs, PostgresJsSql } from "./clients.ts";
import type { ConnectionEvents, Driver, Row } from "./connection.ts";

type Result = readonly Row[] & { readonly state?: { readonly pid?: unknown } };

/** The parsed options of postgres.js that determine where it connects. */
interface Address {
  readonly host: readonly string[];
  readonly port: readonly number[];
  readonly path?: string | false;
  readonly socket?: (...values: unknown[]) => Promise<Socket> | Socket;
}

interface Socket {
  unref?(): unknown;
}

/**
 * Opens connections with the settings of a postgres.js `sql`, but outside its pool. Each is an
 * instance of postgres.js with `max: 1`. `sql.reserve()` would not do: it waits behind the
 * application's queries, and takes a connection away from them.
 *
 * An instance tries the hosts in order, but waits longer for a silent one than the store does. If a
 * connection closes without a result, the next one therefore starts one host further.
 */
export function createPostgresJsDriver(sql: PostgresJsSql, postgres?: PostgresJs): Driver {
  let firstHost = 0;
  return {
    connect(events) {
      const ownFirstHost = firstHost;
      const created = (async () => {
        const create = postgres ?? (await importPostgresJs());
        return { own: create(connectionOptions(sql, ownFirstHost, events)) };
      })();
      created.catch(() => {});
      let pid: unknown;
      let hasWorked = false;
      return {
        async query(text) {
          const { own } = await created;
          const result = (await own.unsafe(text)) as Result;
          hasWorked = true;
          pid ??= result.state?.pid;
          return result[0];
        },
        announcedPid: () => pid,
        close() {
          if (!hasWorked && firstHost === ownFirstHost) firstHost++;
          created.then(({ own }) => own.end({ timeout: 0 })).catch(() => {});
        },
      };
    },
  };
}

/** Keeps the address, credentials and TLS settings. Drops whatever affects results or lifetime. */
function connectionOptions(
  sql: PostgresJsSql,
  firstHost: number,
  events: ConnectionEvents,
): object {
  const given = sql.options as Address;
  const order = given.host.map((_, index) => (firstHost + index) % given.host.length);
  const address = {
    ...given,
    host: order.map((index) => given.host[index]!),
    port: order.map((index) => given.port[index] ?? given.port[0]!),
  };
  return {
    ...address,
    ...("unref_sockets" in given ? { unref_sockets: true } : { socket: unrefSockets(address) }),
    // Without `shared`, postgres.js parses the options again and shares no state with `sql`.
    shared: undefined,
    shared_types: undefined,
    types: {},
    fetch_types: false,
    transform: undefined,
    max: 1,
    min: 0,
    idle_timeout: null,
    max_lifetime: null,
    onparameter: undefined,
    // By default, notices such as "relation already exists, skipping" are printed.
    onnotice: () => {},
    onnotify: events.onNotification,
    onclose: events.onClose,
  };
}

/** Version 3 has no `unref_sockets`. Its `socket` option must select the host and connect. */
function unrefSockets({ host, port, path, socket: custom }: Address): Address["socket"] {
  let attempts = 0;
  const open = (): Socket => {
    if (path) return connect(path);
    const index = attempts++ % host.length;
    const target = { host: host[index]!, port: port[index]! };
    // postgres.js reads these properties for the TLS server name and for its error messages.
    return Object.assign(connect(target), target);
  };
  return async (...values) => {
    const socket = custom ? await custom(...values) : open();
    socket.unref?.();
    return socket;
  };
}

async function importPostgresJs(): Promise<PostgresJs> {
  // Inside a `try`, bundlers treat the import as optional, so users of `pg` need not install it.
  try {
    const imported = await import("postgres");
    // Our CommonJS build uses `require`, for which version 3 returns the function itself.
    return imported.default ?? imported;
  } catch (cause) {
    const message =
      'cannot import "postgres" to open the connections of the store; ' +
      "pass its default export as in createPostgresStore(sql, options, { postgres })";
    throw new StoreError("unsupported", message, { cause });
  }
}

import { StoreError } from "../store/store-error.ts";
import type { PostgresJs, PostgresJsSql } from "./clients.ts";
import type { ConnectionEvents, Driver, Row } from "./connection.ts";

type Result = readonly Row[] & { readonly state?: { readonly pid?: unknown } };

/**
 * Opens connections with the settings of a postgres.js `sql`, but outside its pool. Each is an
 * instance of postgres.js with `max: 1`. `sql.reserve()` would not do: it waits behind the
 * application's queries, and takes a connection away from them.
 */
export function createPostgresJsDriver(sql: PostgresJsSql, postgres?: PostgresJs): Driver {
  return {
    connect(events) {
      const created = (async () => {
        const create = postgres ?? (await importPostgresJs());
        return { own: create(connectionOptions(sql, events)) };
      })();
      created.catch(() => {});
      let pid: unknown;
      return {
        async query(text) {
          const { own } = await created;
          const result = (await own.unsafe(text)) as Result;
          pid ??= result.state?.pid;
          return result[0];
        },
        announcedPid: () => pid,
        close: () => void created.then(({ own }) => own.end({ timeout: 0 })).catch(() => {}),
      };
    },
  };
}

/** Keeps the address, credentials and TLS settings. Drops whatever affects results or lifetime. */
function connectionOptions(sql: PostgresJsSql, events: ConnectionEvents): object {
  return {
    ...sql.options,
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

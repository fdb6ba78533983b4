import type { Connection } from "./connection.ts";
import { ADDED_FUNCTIONS, OLDEST_FUNCTION } from "./schema.ts";
import { hasStrings, literal, parseJson, selectJson } from "./sql.ts";

/** The facts that the store reads on each new connection. */
export interface ServerState {
  readonly schema: "missing" | "outdated" | "current";
  /**
   * Whether the connection ends at a PostgreSQL backend instead of a pooler. A pooler announces a
   * process ID of its own during the handshake, so the result does not depend on its load.
   */
  readonly isDirect: boolean;
  /** Number of this store's queries that the server is executing, including timed-out ones. */
  readonly activeQueries: number;
}

const isState = hasStrings("schema", "pid", "active");

/**
 * Needs no privileges. Fails on a standby, whose reads may be stale, because only a primary assigns
 * transaction IDs. `label` is the comment that starts the store's queries.
 */
export async function readServerState(
  connection: Connection,
  schema: string,
  label: string,
): Promise<ServerState> {
  const hasFunction = (name: string): string => `EXISTS (
    SELECT FROM pg_proc p JOIN pg_namespace n ON n.oid = p.pronamespace
      JOIN pg_language l ON l.oid = p.prolang AND l.lanname = 'plpgsql'
    WHERE n.nspname = ${literal(schema)} AND p.proname = ${literal(name)})`;
  const query = `(SELECT
    CASE WHEN ${ADDED_FUNCTIONS.map(hasFunction).join(" AND ")} THEN 'current'
      WHEN ${hasFunction(OLDEST_FUNCTION)} THEN 'outdated' ELSE 'missing' END AS schema,
    pg_current_xact_id()::text AS transaction,
    pg_backend_pid()::text AS pid,
    (SELECT count(*)::text FROM pg_stat_activity WHERE state = 'active'
      AND pid <> pg_backend_pid() AND starts_with(query, ${literal(label)})) AS active)`;
  const state = parseJson(await connection.query(selectJson(query)), isState)[0]!;
  return {
    schema: state.schema as ServerState["schema"],
    isDirect: state.pid === String(connection.announcedPid),
    activeQueries: Number(state.active),
  };
}

import type { Clock } from "@quorate/runtime";
import { is, type OptionRules, required } from "@quorate/runtime/options/internal";
import type { Pool } from "pg";
import type { Source, SourceContext } from "../../../graph/connector.ts";
import { StreamError, validate } from "../../../base/stream-error.ts";
import { foreignPosition } from "../../shared/failures.ts";
import { POOL, SLOT_NAME, TIMEOUT } from "../option-rules.ts";
import type { PostgresChange } from "./change.ts";
import { ChangesReader, type ReaderOptions } from "./changes-reader.ts";
import { type ChangesPosition, positionLost, START_OVER, withStartOver } from "./position.ts";
import { unpublish } from "./publication.ts";
import { Session } from "./session.ts";
import { unmarkSlot } from "./slot-marker.ts";
import { dropSlot, lockSlot } from "./slot.ts";
import { clockOf } from "../../shared/dependencies.ts";

/** Options for `postgresChanges`. */
export interface PostgresChangesOptions<Table extends string = string> {
  /**
   * The name of the replication slot, which is created at the first start. Each source needs its
   * own. The slot retains WAL while the pipeline is stopped, until `dropPostgresSlot` removes it.
   */
  readonly slot: string;
  /** The tables, named as in SQL. Their existing rows are read in this order. */
  readonly tables: readonly Table[];
  /** The publication of the tables. It is created if missing. @default the slot's name */
  readonly publication?: string;
  /**
   * Whether standbys may synchronize the slot, so that the source can resume after a promotion. It
   * needs PostgreSQL 17. Changes then wait for every standby in `synchronized_standby_slots`, also
   * while one is down.
   *
   * @default false for a new slot, and unchanged for an existing one
   */
  readonly failover?: boolean;
  /**
   * PostgreSQL sends no changes for some commands, such as dropping a partition or a column.
   * `"fail"` then fails with `position-lost`. `"go-on"` warns with `QUORATE_STREAM_MISSED_CHANGES`
   * and continues, and also reads a table without the tables that inherit from it.
   *
   * @default "fail"
   */
  readonly afterLoss?: "fail" | "go-on";
  /** Warns when the slot retains more WAL than this. @default 1073741824 (1 GiB) */
  readonly warnAtRetainedBytes?: number;
  /**
   * Interval at which the retained WAL, the publication and the backlog are checked, in ms. Changes
   * do not wait for it.
   *
   * @default 1000
   */
  readonly pollMs?: number;
  /**
   * Longest silence after which the source or the server drops the connection, and longest wait for
   * another run to release the slot, in ms.
   *
   * @default 60000
   */
  readonly timeoutMs?: number;
}

const DEFAULT_TIMEOUT_MS = 60_000;

const RULES: OptionRules<PostgresChangesOptions> = {
  slot: required(SLOT_NAME),
  tables: required({
    ...is.arrayOf(is.nonEmptyString),
    expected: "an array of at least one table name",
    accepts: (value) => Array.isArray(value) && value.length > 0,
  }),
  publication: SLOT_NAME,
  failover: is.boolean,
  afterLoss: is.oneOf("fail", "go-on"),
  warnAtRetainedBytes: is.number({ min: 0, max: Infinity }),
  pollMs: is.positiveNumber,
  timeoutMs: TIMEOUT,
};

/**
 * Reads the existing rows of tables, and then their changes in commit order, through logical
 * replication. It opens two connections of its own, with the pool's settings and type parsers.
 * After a migration that fills a new column, it sends the rows again as updates, through a third.
 *
 * @typeParam Tables Maps each table's name to the type of its rows.
 * @throws {StreamError} `invalid-option`
 */
export function postgresChanges<Tables = Record<string, Record<string, unknown>>>(
  pool: Pool,
  options: PostgresChangesOptions<Extract<keyof Tables, string>>,
  dependencies?: { readonly clock?: Clock },
): Source<PostgresChange<Tables>> {
  const clock = clockOf("postgresChanges", dependencies);
  validate.argument("pool", pool, POOL);
  const {
    slot,
    tables,
    publication = slot,
    failover,
    afterLoss,
    warnAtRetainedBytes = 2 ** 30,
    pollMs = 1_000,
    timeoutMs = DEFAULT_TIMEOUT_MS,
  } = validate.options<PostgresChangesOptions>("postgresChanges", options, RULES);
  const settings = {
    caller: "postgresChanges",
    slot,
    tables,
    publication,
    failover,
    afterLoss,
    warnAtRetainedBytes,
    pollMs,
    timeoutMs,
    clock,
  };
  const source: Source<unknown> = {
    identity: slot,
    isEndless: true,
    checkPositions: (context) => void restoredPosition(context, settings),
    checkSetup: (context) =>
      new ChangesReader(pool, settings, context, restoredPosition(context, settings)).check(),
    open: (context) =>
      context.subtask === 0
        ? new ChangesReader(pool, settings, context, restoredPosition(context, settings))
        : [],
  };
  return source as Source<PostgresChange<Tables>>;
}

function restoredPosition(
  { id, positions }: Pick<SourceContext, "id" | "positions">,
  { slot, tables }: ReaderOptions,
): ChangesPosition | undefined {
  if ([...positions.values()].every((stored) => stored === undefined)) return undefined;
  const position = positions.get("") as ChangesPosition | undefined;
  if (typeof position?.history !== "string") throw foreignPosition("postgresChanges", id);
  if (position.isTemporary)
    throw withStartOver(
      positionLost(position.slot, "it was temporary, because the run had no durable checkpoints"),
    );
  const stored = position.tables
    .map(({ name }) => name)
    .toSorted()
    .join(", ");
  if (position.slot === slot && stored === tables.toSorted().join(", ")) return position;
  const message = `the checkpoint of source ${id} is for the slot ${position.slot} and the tables ${stored}. Read other tables with a second source. ${START_OVER}`;
  throw new StreamError("incompatible-state", message);
}

/**
 * Removes the replication slot of a stopped pipeline, so that it no longer retains WAL. A
 * publication of the same name is removed too, if `postgresChanges` created it.
 *
 * @returns Whether the slot existed.
 * @throws {StreamError} `unavailable` if a run still reads the slot after `timeoutMs` (default
 * 60000), or `invalid-option`.
 */
export async function dropPostgresSlot(
  pool: Pool,
  slot: string,
  options?: Pick<PostgresChangesOptions, "timeoutMs">,
): Promise<boolean> {
  validate.argument("pool", pool, POOL);
  validate.argument("slot", slot, SLOT_NAME);
  const checked = validate.options("dropPostgresSlot", options, { timeoutMs: TIMEOUT });
  using session = new Session(pool, "dropPostgresSlot");
  await session.connect();
  await lockSlot(session, slot, checked.timeoutMs ?? DEFAULT_TIMEOUT_MS);
  const existed = await dropSlot(session, slot);
  await unmarkSlot(session, slot);
  await unpublish(session, slot);
  return existed;
}

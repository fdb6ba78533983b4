import type { PostgresChange } from "./change.ts";
import { type OnMissed, parseLsn, type TableStorage, type TrackedTable } from "./position.ts";
import { describePublished, type PublishedTable } from "./publication.ts";
import { Resend } from "./resend.ts";
import type { ValueParser } from "./row-parser.ts";
import type { Session } from "./session.ts";
import { dropSlot } from "./slot.ts";
import { beginSnapshot, readRows, selectRows } from "./snapshot.ts";
import { findDoubts, readStorage, reportMissed } from "./storage.ts";
import { checkTables } from "./tables.ts";

const FETCH_ROWS = 10_000;

interface SnapshotOptions {
  /** The name of a temporary slot, which relates the snapshot to an LSN. */
  readonly slot: string;
  readonly publication: string;
  readonly version: number;
  readonly earlier: readonly TableStorage[];
  /** Returns the tables with the columns that were delivered so far. */
  readonly tables: () => readonly TrackedTable[];
  readonly parserOf: (oid: number) => ValueParser;
  readonly onMissed: OnMissed;
}

/** The tables that a migration may have changed, as of an LSN that the stream has yet to reach. */
export interface LaterSnapshot {
  readonly lsn: bigint;
  readonly storage: readonly TableStorage[];
  /** By table name. */
  readonly resends: ReadonlyMap<string, Resend>;
  /** The tables whose rows `updates` sends again. */
  readonly resent: readonly PublishedTable[];
  /** Call it once the changes before `lsn` are tracked. `notBeforeMs` is the time of the last. */
  updates(notBeforeMs: number): AsyncGenerator<readonly PostgresChange[]>;
}

/**
 * Has the server copy the rows into cursors, so that the next migration waits only for that, and
 * not for the pipeline.
 */
export async function takeLaterSnapshot(
  session: Session,
  { slot, publication, version, earlier, tables, parserOf, onMissed }: SnapshotOptions,
): Promise<LaterSnapshot> {
  const names = tables().map(({ name }) => name);
  const checked = await checkTables(session, names);
  const { lsn, timeMs } = await beginSnapshot(session, slot, true, checked);
  const storage = await readStorage(session, tables());
  await reportMissed(session, tables(), earlier, storage, onMissed);
  const doubts = await findDoubts(session, earlier, storage);
  const resent: PublishedTable[] = [];
  /** A cursor reads an attached partition, or else a whole table. Its name is `c` and its index. */
  const cursors: { readonly table: string; readonly partition: string | undefined }[] = [];
  const declare = async (table: string, query: string, partition?: string): Promise<void> => {
    await session.command(`DECLARE c${cursors.length} NO SCROLL CURSOR WITH HOLD FOR ${query}`);
    cursors.push({ table, partition });
  };
  for (const table of checked.filter(({ oid }) => doubts.has(oid))) {
    const { columns, attached } = doubts.get(table.oid)!;
    const published = await describePublished(session, publication, table, version);
    for (const { name, bounds } of attached)
      await declare(table.name, `${selectRows(published)} AND ${bounds ?? "true"}`, name);
    if (!columns.some((name) => Object.hasOwn(published.types, name))) continue;
    await declare(table.name, selectRows(published));
    resent.push(published);
  }
  await session.command("COMMIT");
  await dropSlot(session, slot);
  const resends = new Map<string, Resend>();
  for (const table of tables().filter(({ oid }) => doubts.has(oid)))
    resends.set(table.name, new Resend(table, doubts.get(table.oid)!, onMissed));

  async function* updates(notBeforeMs: number): AsyncGenerator<readonly PostgresChange[]> {
    const atMs = Math.max(timeMs, notBeforeMs);
    for (const [at, { table, partition }] of cursors.entries()) {
      const resend = resends.get(table)!;
      let isComplete = true;
      for (let count = FETCH_ROWS; count === FETCH_ROWS && isComplete;) {
        count = 0;
        for await (const rows of readRows(session, `FETCH ${FETCH_ROWS} c${at}`, table, parserOf)) {
          count += rows.length;
          if (partition) isComplete &&= rows.every((row) => resend.wasInserted(row));
          else yield rows.map((row) => resend.update(row, atMs));
        }
      }
      if (!isComplete) onMissed(table, `the partition ${partition} was attached`);
    }
  }
  return { lsn: parseLsn(lsn), storage, resends, resent, updates };
}

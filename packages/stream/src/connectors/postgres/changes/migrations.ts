import type { ChangeLog, ChangesBatch } from "./change-log.ts";
import type { LaterSnapshot } from "./later-snapshot.ts";
import type { Message } from "./pgoutput.ts";
import type { ChangesPosition, OnMissed, TableStorage } from "./position.ts";
import type { Session } from "./session.ts";
import type { SlotStream } from "./slot-stream.ts";
import { findDoubts, readStorage, reportMissed } from "./storage.ts";

/** Follows the migrations of the tables, and inserts the rows that they change into the stream. */
export class Migrations {
  readonly #start: ChangesPosition;
  readonly #onMissed: OnMissed;
  /** The last reading of the catalog that the delivered rows reflect. Positions carry it. */
  #storage: readonly TableStorage[];
  /** Set from a reading that leaves doubts until a later snapshot has settled them. */
  #isInDoubt = false;
  #lastCheck = Promise.resolve(true);
  /** The definition that was last held back and then checked, and the OIDs of all such. */
  #checked: Message | undefined;
  readonly #checkedOids = new Set<number>();

  constructor(start: ChangesPosition, onMissed: OnMissed) {
    this.#start = start;
    this.#onMissed = onMissed;
    this.#storage = start.storage ?? [];
  }

  /** Compares the catalog with its last reading, and returns whether that leaves no doubt. */
  check(sql: Session): Promise<boolean> {
    // One at a time, so that a change is reported once and no older reading replaces a newer one.
    return (this.#lastCheck = this.#lastCheck.then(() => this.#check(sql)));
  }

  async #check(sql: Session): Promise<boolean> {
    if (this.#isInDoubt) return false;
    const earlier = this.#storage;
    const current = await readStorage(sql, this.#start.tables);
    if ((await findDoubts(sql, earlier, current)).size > 0) {
      this.#isInDoubt = true;
      return false;
    }
    await reportMissed(sql, this.#start.tables, earlier, current, this.#onMissed);
    this.#storage = current;
    return true;
  }

  async *follow(
    batches: ReturnType<SlotStream["batches"]>,
    { stream, log, sql }: { stream: SlotStream; log: ChangeLog; sql: Session },
    takeSnapshot: (earlier: readonly TableStorage[]) => Promise<LaterSnapshot & Disposable>,
  ): AsyncGenerator<ChangesBatch> {
    const isNew = (message: Message): boolean => this.#isNew(message, log);
    let snapshot: (LaterSnapshot & Disposable) | undefined;
    stream.holdsAt = isNew;
    for await (const { held, ...batch } of batches) {
      const position = { ...(batch.position as ChangesPosition), storage: this.#storage };
      if (snapshot) {
        const { resends } = snapshot;
        const records = batch.records.flatMap(
          (each) => resends.get(each.table)?.track(each) ?? each,
        );
        const defersCheckpoints = resends.values().some(({ isTracking }) => isTracking);
        yield { records, position, hasMore: true, defersCheckpoints };
        if (!held) continue;
        for await (const updates of snapshot.updates(log.timeMs))
          yield { records: updates, position, hasMore: true, defersCheckpoints: true };
        log.add({ kind: "keepalive", lsn: snapshot.lsn, needsReply: false });
        for (const table of snapshot.resent) log.relations.addColumns(table);
        this.#storage = snapshot.storage;
        this.#isInDoubt = false;
        snapshot[Symbol.dispose]();
        snapshot = undefined;
        stream.holdsAt = isNew;
      } else if (held || this.#isInDoubt) {
        yield { records: batch.records, position, hasMore: true };
        if (held) await this.#checkDefinition(held, sql);
        if (this.#isInDoubt) {
          // Checkpoints continue meanwhile: the snapshot may wait for a sink's open transaction.
          stream.holdsAt = (message) => isNew(message) || isFrom(0n, message, log);
          const { lsn } = (snapshot = await takeSnapshot(this.#storage));
          stream.holdsAt = (message) => isFrom(lsn, message, log);
          stream.heartbeat();
        }
      } else {
        yield { ...batch, position };
        continue;
      }
      stream.release();
    }
  }

  /** Whether a message defines a new column or partition, whose changes may need tracking. */
  #isNew(message: Message, log: ChangeLog): boolean {
    if (message.kind !== "relation" || message === this.#checked) return false;
    const { oid, columns } = message;
    const table = log.relations.tables.find((each) => each.oid === oid);
    if (table) return columns.some(({ name }) => !Object.hasOwn(table.types, name));
    return !this.#checkedOids.has(oid) && !this.#storage.some(({ leaves }) => leaves[oid]);
  }

  async #checkDefinition(message: Message, sql: Session): Promise<void> {
    await this.check(sql);
    if (message.kind !== "relation") return;
    this.#checked = message;
    this.#checkedOids.add(message.oid);
    // A commit can be streamed before queries see it, as while it waits for a standby.
    const { numbers } = this.#storage.find(({ oid }) => oid === message.oid) ?? {};
    if (numbers && message.columns.some(({ name }) => !Object.hasOwn(numbers, name)))
      this.#isInDoubt = true;
  }
}

/** Whether every transaction that commits before `lsn` precedes the message. */
function isFrom(lsn: bigint, message: Message, log: ChangeLog): boolean {
  if (message.kind === "begin") return message.commitLsn >= lsn;
  return message.kind === "keepalive" && !log.isInTransaction && message.lsn >= lsn;
}

import { StreamError } from "../../../base/stream-error.ts";
import { type ChangesPosition, parseLsn, positionLost } from "./position.ts";
import { quoteText } from "../quote-text.ts";
import { type Session, sqlStateOf } from "./session.ts";

const QUERY_CANCELED = "57014";

interface Slot {
  /** Whether it is a pgoutput slot of this database. Slot names are shared by all databases. */
  readonly isUsable: boolean | null;
  readonly isFailover: boolean | null;
  readonly lsn: string;
  readonly retainedBytes: number | null;
  /** The reason why the server has invalidated it. */
  readonly invalidation: string | null;
}

export async function readSlot(sql: Session, slot: string): Promise<Slot | undefined> {
  // failover and invalidation_reason exist from PostgreSQL 17 on.
  const [found] = await sql.select<Slot[]>(`
    SELECT plugin = 'pgoutput' AND database = current_database() AS "isUsable",
      to_json(s) -> 'failover' AS "isFailover",
      confirmed_flush_lsn AS lsn, pg_current_wal_lsn() - restart_lsn AS "retainedBytes",
      coalesce(to_json(s) ->> 'invalidation_reason',
        CASE wal_status WHEN 'lost' THEN 'wal_removed' END) AS invalidation
    FROM pg_replication_slots s WHERE slot_name = ${quoteText(slot)}`);
  return found;
}

/** SQL for the key of the slot's advisory lock. */
export function lockKeyOf(slot: string): string {
  return `hashtextextended(${quoteText(`quorate slot ${slot}`)}, 0)`;
}

/**
 * Reserves the slot until the session ends. The server's own exclusion starts only with streaming,
 * so it would let a second instance replace the slot during a snapshot.
 */
export async function lockSlot(session: Session, slot: string, timeoutMs: number): Promise<void> {
  try {
    // The lock does not prove that the slot is free: an exiting process releases its locks before
    // its slot, and other programs take no lock. So also wait until the slot is inactive.
    await session.command(`SET LOCAL statement_timeout = ${timeoutMs}; SET LOCAL lock_timeout = 0;
      DO $$ BEGIN
        PERFORM pg_advisory_lock(${lockKeyOf(slot)});
        WHILE (SELECT active FROM pg_replication_slots WHERE slot_name = ${quoteText(slot)}) LOOP
          PERFORM pg_sleep(0.05);
        END LOOP;
      END $$`);
  } catch (cause) {
    if (sqlStateOf(cause) !== QUERY_CANCELED) throw cause;
    const message = `another run is reading the replication slot ${slot}. Stop it, or use another slot`;
    throw new StreamError("unavailable", message, { cause });
  }
}

/** Returns whether the slot existed. The server rejects the call if the slot is being read. */
export async function dropSlot(session: Session, slot: string): Promise<boolean> {
  const found = await readSlot(session, slot);
  if (!found) return false;
  if (!found.isUsable) {
    const message = `the replication slot ${slot} belongs to another database or program. Use another name`;
    throw new StreamError("invalid-option", message);
  }
  await session.command(`SELECT pg_drop_replication_slot(${quoteText(slot)})`);
  return true;
}

export async function identifyServer(
  replication: Session,
): Promise<{ readonly history: string; readonly lsn: string }> {
  const found = await replication.command<"systemid" | "timeline" | "xlogpos">("IDENTIFY_SYSTEM");
  return { history: `system ${found.systemid}, timeline ${found.timeline}`, lsn: found.xlogpos };
}

/** Returns the LSN at which the server left an `earlier` history, if it descends from that. */
async function forkOf(
  replication: Session,
  current: string,
  earlier: string,
): Promise<string | undefined> {
  const [system, timeline] = current.split(", timeline ");
  const [earlierSystem, ancestor] = earlier.split(", timeline ");
  if (system !== earlierSystem || Number(timeline) < Number(ancestor)) return undefined;
  const { content } = await replication.command<"content">(`TIMELINE_HISTORY ${timeline}`);
  return new RegExp(`^${ancestor}\\t(\\S+)`, "m").exec(content)?.[1];
}

/** Returns the slot's LSN, if the slot still has all changes that follow the position. */
export async function checkSlot(replication: Session, position: ChangesPosition): Promise<bigint> {
  const { slot, history, lsn } = position;
  const server = await identifyServer(replication);
  const found = await readSlot(replication, slot);
  if (server.history !== history) {
    const fork = found?.isFailover && (await forkOf(replication, server.history, history));
    const reason = `the server is ${server.history} instead of ${history}, as after a failover or a restore`;
    if (!fork) throw positionLost(slot, reason);
    // The slot looks healthy even if the standby was behind the reader.
    if (parseLsn(fork) < parseLsn(lsn))
      throw positionLost(slot, `a failover lost the WAL from ${fork} to the checkpoint's ${lsn}`);
  }
  if (parseLsn(server.lsn) < parseLsn(lsn))
    throw positionLost(slot, `the WAL ends at ${server.lsn}, before ${lsn}, as after a restore`);
  if (!found?.isUsable) throw positionLost(slot, "it no longer exists");
  if (found.invalidation)
    throw positionLost(slot, `the server invalidated it (${found.invalidation})`);
  // The server would skip ahead without an error.
  if (parseLsn(found.lsn) > parseLsn(lsn))
    throw positionLost(slot, `it has advanced to ${found.lsn}, past the checkpoint's ${lsn}`);
  return parseLsn(found.lsn);
}

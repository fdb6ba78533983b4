import type { Session } from "./session.ts";

/**
 * Returns the PID of a server process that waits for the process with the PID `holder`, if it
 *
 * - waits to lock a table,
 * - is in a deadlock with the holder,
 * - detaches a partition concurrently from one of the holder's tables, for which it waits for the
 *   holder's `virtualxid` without a lock on the table, or
 * - builds an index concurrently on one of the holder's tables. Such a build holds a
 *   `ShareUpdateExclusiveLock` on the table, and waits for the `virtualxid` of older transactions.
 */
export async function blockedProcess(sql: Session, holder: string): Promise<number | undefined> {
  const [blocked] = await sql.select<{ pid: number }[]>(`
    WITH locks AS MATERIALIZED (TABLE pg_locks),
      waiting AS MATERIALIZED (SELECT pid, locktype FROM locks WHERE NOT granted)
    SELECT pid FROM waiting WHERE ${holder} = ANY(pg_blocking_pids(pid))
      AND (locktype = 'relation' OR pid = ANY(pg_blocking_pids(${holder}))
        OR locktype = 'virtualxid' AND EXISTS (SELECT FROM locks own
          JOIN pg_inherits ON inhparent = own.relation WHERE own.pid = ${holder} AND inhdetachpending)
        OR locktype = 'virtualxid' AND pid IN (SELECT other.pid
          FROM locks own JOIN locks other USING (database, relation)
          WHERE own.pid = ${holder} AND other.mode = 'ShareUpdateExclusiveLock'))`);
  return blocked?.pid;
}

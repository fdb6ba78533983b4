import type { Session } from "./session.ts";

/**
 * Returns a server process that `holder` keeps from locking a table or from finishing a concurrent
 * index build on one of the holder's tables, or with which it is in a deadlock.
 */
export async function blockedProcess(sql: Session, holder: string): Promise<number | undefined> {
  const [blocked] = await sql.select<{ pid: number }[]>(`
    WITH locks AS MATERIALIZED (TABLE pg_locks),
      waiting AS MATERIALIZED (SELECT pid, locktype FROM locks WHERE NOT granted)
    SELECT pid FROM waiting WHERE ${holder} = ANY(pg_blocking_pids(pid))
      AND (locktype = 'relation' OR pid = ANY(pg_blocking_pids(${holder}))
        OR locktype = 'virtualxid' AND pid IN (SELECT other.pid
          FROM locks own JOIN locks other USING (database, relation)
          WHERE own.pid = ${holder} AND other.mode = 'ShareUpdateExclusiveLock'))`);
  return blocked?.pid;
}

import type { Session } from "./session.ts";

/**
 * Returns a server process that `holder` keeps from locking a table or from finishing a concurrent
 * index build, or with which it is in a deadlock.
 */
export async function blockedProcess(sql: Session, holder: string): Promise<number | undefined> {
  const [blocked] = await sql.select<{ pid: number }[]>(`
    WITH waiting AS MATERIALIZED (SELECT pid, locktype FROM pg_locks WHERE NOT granted)
    SELECT pid FROM waiting WHERE ${holder} = ANY(pg_blocking_pids(pid))
      AND (locktype IN ('relation', 'virtualxid') OR pid = ANY(pg_blocking_pids(${holder})))`);
  return blocked?.pid;
}

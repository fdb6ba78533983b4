import type { Clock } from "@quorate/runtime";
import { is } from "@quorate/runtime/options/internal";
import { ReplicationError, validate } from "../replication-error.ts";
import type { CoreInput } from "./consensus-core.ts";
import type { LeaderWatch } from "./leader-watch.ts";
import type { ReadLease } from "./read/read-lease.ts";

interface Parts {
  readonly engine: CoreInput;
  readonly lease: ReadLease | undefined;
  readonly leaderWatch: LeaderWatch;
  readonly clock: Clock;
  readonly electionTimeoutMs: number;
}

/** Transfers leadership to `to`, or to the most up-to-date voter. Resolves with the new leader. */
export async function transferLeadership(to: string | undefined, parts: Parts): Promise<string> {
  if (to !== undefined) validate.argument("to", to, is.nonEmptyString);
  const { engine, lease, leaderWatch, clock, electionTimeoutMs } = parts;
  const { id, term } = engine.core.server;
  lease?.giveUp(term);
  if (!engine.input((core) => core.handOver?.(to))) {
    if (engine.core.server.leader !== id) throw failed(`${id} is not the leader`);
    throw failed(to === undefined ? "no other voter responds" : `${to} is not another voter`);
  }
  const timeoutMs = 2 * electionTimeoutMs;
  const leader = await leaderWatch.nextLeaderOtherThan(id, clock, timeoutMs);
  if (leader === undefined) throw failed(`no node took over from ${id} within ${timeoutMs} ms`);
  if (to !== undefined && leader !== to) throw failed(`${leader} was elected instead of ${to}`);
  return leader;
}

function failed(reason: string): ReplicationError {
  return new ReplicationError("unavailable", `leadership transfer failed: ${reason}`);
}

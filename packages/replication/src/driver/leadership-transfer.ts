import type { Clock } from "@quorate/runtime";
import { ReplicationError } from "../replication-error.ts";
import type { CoreInput } from "./consensus-core.ts";
import type { LeaderWatch } from "./leader-watch.ts";
import type { ReadLease } from "./read-lease.ts";

interface Parts {
  readonly engine: CoreInput;
  readonly lease: ReadLease | undefined;
  readonly leaderWatch: LeaderWatch;
  readonly clock: Clock;
  readonly electionTimeoutMs: number;
}

/** Transfers leadership to `to`, or to the most up-to-date voter. Resolves with the new leader. */
export async function transferLeadership(to: string | undefined, parts: Parts): Promise<string> {
  const { engine, lease, leaderWatch, clock, electionTimeoutMs } = parts;
  const { id, term } = engine.core.server;
  lease?.giveUp(term);
  if (!engine.input((core) => core.handOver?.(to))) {
    const reason = `${id} does not lead, or ${to ?? "nobody"} can take over`;
    throw new ReplicationError("unavailable", reason);
  }
  return leaderWatch.another(id, clock, 2 * electionTimeoutMs);
}

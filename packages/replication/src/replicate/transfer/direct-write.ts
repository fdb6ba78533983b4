import { ByteWriter } from "../../core/byte-writer.ts";
import type { Program } from "../definition/definition.ts";
import { encodeEntry, OUTCOME, type Round } from "../entries/entry.ts";
import type { Replica } from "../replica/replica.ts";
import { PendingState } from "../state/pending-state.ts";
import { runAction } from "../state/run-action.ts";
import { Transaction } from "../state/transaction.ts";

/** Time for which nodes hold back their rounds for such a one. */
export const HOLD_MS = 2_000;

interface DirectWrite {
  /** Stored in the log, in place of the name of an action. */
  readonly name: string;
  readonly caller: string;
  readonly timeMs: number;
  readonly write: (view: object) => void;
  /** Whether a cluster with only this change still accepts a backup. */
  readonly keepsUnused: boolean;
}

/** Returns a round that changes the present state without any action. It has no limits. */
export function roundThatWrites(
  { hasEvents }: Program,
  replica: Replica,
  { name, caller, timeMs, write, keepsUnused }: DirectWrite,
): Round {
  const output = { writer: new ByteWriter(), maxBytes: Infinity };
  const { threw, value, hasWrites } = PendingState.over(replica.state, (pending) =>
    runAction(new Transaction(pending), write, output),
  );
  if (threw) throw value;
  const { version, revision } = replica;
  const id = { caller, sequence: replica.lastSequenceOf(caller) + 1, timeMs };
  const batch = {
    ...id,
    calls: encodeEntry({ kind: "batch", ...id, version, calls: [[name, []]] }),
    outcomes: Uint8Array.of(hasWrites ? OUTCOME.hasWrites | OUTCOME.hasChanged : 0),
    writes: output.writer.finish(),
    timers: [],
    events: [],
    changedBy: [name],
    hasOnlyTimers: keepsUnused,
  };
  return { kind: "round", base: revision, hasEvents, batches: [batch] };
}

export function isApplied({ batches: [batch] }: Round, replica: Replica): boolean {
  return replica.lastSequenceOf(batch!.caller) >= batch!.sequence;
}

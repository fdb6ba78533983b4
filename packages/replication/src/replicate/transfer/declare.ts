/** Adds the new properties of this node's `state` option to the replicated state. */
import { emitWarning } from "@quorate/runtime/internal";
import { ByteWriter } from "../../core/byte-writer.ts";
import type { Program } from "../definition/definition.ts";
import type { Path } from "../definition/shape.ts";
import { encodeEntry, OUTCOME, type Round } from "../entries/entry.ts";
import { addInitialValues, describePath, missingPaths } from "../replica/nested-properties.ts";
import type { Replica } from "../replica/replica.ts";
import type { EntryWriter } from "../rounds/entry-writer.ts";
import { PendingState } from "../state/pending-state.ts";
import { runAction } from "../state/run-action.ts";
import { Transaction } from "../state/transaction.ts";

interface Parts {
  readonly program: Program;
  readonly replica: Replica;
  readonly writer: EntryWriter;
  readonly caller: string;
}

/** Time for which the other nodes hold back their rounds. */
const HOLD_MS = 2_000;
const MAX_NAMED_PATHS = 10;
const DECLARE = "quorate:declare";

/**
 * Makes one attempt. Nested properties are added by a round, so that the state never depends on
 * the recorded shape, which a replica lacks if its snapshot comes from release 0.3.0.
 */
export async function declare(parts: Parts, nodeId: string): Promise<void> {
  const { program, replica, writer } = parts;
  const missing = (): Path[] => missingPaths(program, replica.state, replica.shape);
  if (!replica.shape) warnOfUnknown(missing());
  else if (missing().length > 0) {
    if (!replica.hold)
      await writer.commit({ kind: "hold", by: nodeId, forMs: HOLD_MS, replaces: undefined });
    if (replica.version !== program.version) return;
    const round = roundThatAdds(parts, missing());
    await writer.commit(round);
    if (replica.lastSequenceOf(round.batches[0]!.caller) < round.batches[0]!.sequence) return;
  }
  const { version, shape } = program;
  await writer.commit({ kind: "declare", version, properties: replica.newProperties ?? {}, shape });
}

function roundThatAdds({ program, replica, caller: node }: Parts, paths: readonly Path[]): Round {
  const output = { writer: new ByteWriter(), maxBytes: Infinity };
  const { threw, value, hasWrites } = PendingState.over(replica.state, (pending) =>
    runAction(new Transaction(pending), (view) => addInitialValues(program, view, paths), output),
  );
  if (threw) throw value;
  const caller = `${node}/declare`;
  const { timeMs, version, revision } = replica;
  const id = { caller, sequence: replica.lastSequenceOf(caller) + 1, timeMs };
  const batch = {
    ...id,
    calls: encodeEntry({ kind: "batch", ...id, version, calls: [[DECLARE, []]] }),
    outcomes: Uint8Array.of(hasWrites ? OUTCOME.hasWrites | OUTCOME.hasChanged : 0),
    writes: output.writer.finish(),
    timers: [],
    events: [],
    changedBy: [DECLARE],
    // A cluster with nothing but initial values still accepts a restore.
    hasOnlyTimers: true,
  };
  return { kind: "round", base: revision, hasEvents: program.hasEvents, batches: [batch] };
}

function warnOfUnknown(paths: readonly Path[]): void {
  if (paths.length === 0) return;
  const names = paths.slice(0, MAX_NAMED_PATHS).map(describePath).join(", ");
  emitWarning(
    "QUORATE_STATE_SHAPE",
    `the state of an earlier release of Quorate lacks ${names} of the state option, which an ` +
      "action may have deleted; to add it, increase version and pass migrate",
  );
}

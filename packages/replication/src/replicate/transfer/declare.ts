/** Adds the new properties of this node's `state` option to the replicated state. */
import { emitWarning } from "@quorate/runtime/internal";
import type { Program } from "../definition/definition.ts";
import type { Path } from "../definition/shape.ts";
import { addInitialValues, describePath, missingPaths } from "../replica/nested-properties.ts";
import type { Replica } from "../replica/replica.ts";
import type { EntryWriter } from "../rounds/entry-writer.ts";
import { HOLD_MS, isApplied, roundThatWrites } from "./direct-write.ts";

interface Parts {
  readonly program: Program;
  readonly replica: Replica;
  readonly writer: EntryWriter;
  readonly caller: string;
}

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
    const paths = missing();
    const round = roundThatWrites(program, replica, {
      name: DECLARE,
      caller: `${parts.caller}/declare`,
      timeMs: replica.timeMs,
      write: (view) => addInitialValues(program, view, paths),
      keepsUnused: true,
    });
    await writer.commit(round);
    if (!isApplied(round, replica)) return;
  }
  const { version, shape } = program;
  await writer.commit({ kind: "declare", version, properties: replica.newProperties ?? {}, shape });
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

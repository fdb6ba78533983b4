import { rowsOfGroup } from "../src/core/state/group-chunks.ts";
import { LatestRows } from "../src/core/state/latest-rows.ts";
import type { CheckpointLayer } from "../src/core/state/layer.ts";
import { Job } from "../src/job/job.ts";
import type { SimulatedProgram } from "./simulated-program.ts";
import { textCodec } from "./text-codec.ts";

/** Reports an operator that still has state at the end of the input although it should not. */
export function stateLeft(
  program: SimulatedProgram,
  layers: readonly CheckpointLayer[],
): string | undefined {
  const { graph } = program.build({
    sources: program.data.sources.map(() => ({ open: () => [] })),
    sinks: Array.from({ length: program.sinks }, () => NOWHERE),
    throws: () => false,
    fail: () => {},
    cover: () => {},
    firedTimer: () => {},
    subtasks: 1,
    clock: { now: () => 0, wallTime: () => 0, setTimer: () => ({ cancel: () => {} }) },
    callMs: () => 0,
  });
  const { keyGroups } = program.data;
  const job = new Job(graph, { codec: textCodec, keyGroups, nowMs: 0, restored: layers });
  const counts = job.counts();
  for (const id of program.branches.flatMap(({ clearsState }) => clearsState)) {
    const state = counts.get(id)?.state;
    if (!state || state.rows > 0) return `${id} is left with ${JSON.stringify(state)}`;
  }
  return partsLeft(layers);
}

/** Reports an operator with stored parts that belong to no head. */
function partsLeft(layers: readonly CheckpointLayer[]): string | undefined {
  for (const id of layers.at(-1)?.operators.keys() ?? []) {
    const latest = new LatestRows();
    for (const { operators } of layers) {
      for (const bytes of operators.get(id)?.groups.values() ?? []) {
        for (const row of rowsOfGroup(bytes, textCodec)) latest.add(row);
      }
    }
    const rows = latest.all().filter(({ slots }) => slots);
    const stored = rows.filter(({ part }) => part !== undefined).length;
    const used = rows.flatMap(({ split = [] }) => split).reduce((sum, { parts }) => sum + parts, 0);
    if (stored !== used) return `${id} has ${stored} parts, but its rows use ${used}`;
  }
  return undefined;
}

const NOWHERE = {
  recover: () => {},
  open: () => ({ write: () => {}, prepare: () => undefined, commit: () => {} }),
};

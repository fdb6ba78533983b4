import type { StoredCheckpoint } from "../checkpoint/checkpoint.ts";
import { readLayer } from "../checkpoint/read-layers.ts";
import type { StoredLayer, StoredOperatorLayer } from "../core/state/layer.ts";
import { matchState } from "../job/program-facts.ts";
import { checkFits } from "../job/restored-layers.ts";
import type { Graph } from "../graph/graph.ts";
import { Job } from "../job/job.ts";
import { StreamError } from "../base/stream-error.ts";
import { sourceFailed } from "./reading.ts";
import type { CheckedRunOptions } from "./run-options.ts";

/**
 * Restores a sample of another run's checkpoint, so that a program that cannot resume from it
 * fails before it takes over. It opens no source, sink or state backend.
 *
 * @throws {StreamError} `incompatible-state`, or `source-failed` if a source could not start
 */
export async function trialRestore(
  graph: Graph,
  { codec, keyGroups, allowDropped, clock }: CheckedRunOptions,
  peek: () => Promise<StoredCheckpoint | undefined>,
  signal: AbortSignal,
): Promise<void> {
  let restored: readonly StoredLayer[];
  try {
    const layers = (await peek())?.layers ?? [];
    checkFits(graph, matchState(graph, layers, codec), allowDropped);
    restored = await readSample(graph, layers);
  } catch (error) {
    // The other run may have just deleted a file. The real restore handles corruption.
    const code = error instanceof StreamError && error.code;
    if (code === "damaged-checkpoint" || code === "state-failed") return;
    throw error;
  }
  if (restored.length === 0) return;
  const job = new Job(graph, { codec, keyGroups, allowDropped, restored, nowMs: clock.wallTime() });
  await job.close();
  for (const node of graph) {
    const positions = job.sources.get(node.id)?.positions;
    if (node.role !== "source" || !positions) continue;
    const context = { id: node.id, subtask: 0, subtasks: 1, positions, signal };
    node.source.checkPositions?.(context);
    await node.source.checkSetup?.(context).catch((error: unknown) => {
      throw sourceFailed(node.id, error);
    });
  }
}

/** Loads one recently written key group of each operator, since the state may exceed the memory. */
async function readSample(
  graph: Graph,
  layers: readonly StoredLayer[],
): Promise<readonly StoredLayer[]> {
  const chosen = new Map<string, number>();
  for (const [name, { groups }] of layers.flatMap(({ operators }) => [...operators])) {
    const [largest] = [...groups].toSorted(([, a], [, b]) => (b.length ?? 0) - (a.length ?? 0));
    if (largest?.[1].length) chosen.set(name, largest[0]);
  }
  const sample: StoredLayer[] = [];
  for (const layer of layers) {
    const operators = new Map<string, StoredOperatorLayer>();
    for (const [name, { own, groups }] of layer.operators) {
      // Operators without rows are left out, because a restored `asyncMap` starts its calls.
      if (!chosen.has(name) && graph.find(({ id }) => id === name)?.role !== "source") continue;
      const kept = [...groups].filter(([group]) => group === chosen.get(name));
      operators.set(name, { own, groups: new Map(kept) });
    }
    sample.push(await readLayer({ id: layer.id, operators }));
  }
  return sample;
}

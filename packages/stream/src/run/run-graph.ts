import { isDurable } from "../checkpoint/memory-checkpoints.ts";
import type { Graph } from "../graph/graph.ts";
import { PipelineRun } from "./pipeline-run.ts";
import type { CheckedRunOptions } from "./run-options.ts";
import { SubtaskLoop } from "./subtask-loop.ts";

/** Runs a graph as one subtask in this thread. */
export function runGraph(graph: Graph, checked: CheckedRunOptions): PipelineRun {
  const hasDurableCheckpoints = isDurable(checked.checkpoints);
  const options = {
    ...checked,
    hasDurableCheckpoints,
    checkpointLocation: checked.checkpoints.location,
  };
  return new PipelineRun(graph, checked, (restored, events, checkpointStoreId) => [
    new SubtaskLoop(graph, { ...options, restored, checkpointStoreId }, events(0)),
  ]);
}

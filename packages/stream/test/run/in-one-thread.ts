import { isDurable } from "../../src/checkpoint/memory-checkpoints.ts";
import type { Pipeline, RunOptions } from "../../src/index.ts";
import { PipelineRun } from "../../src/run/pipeline-run.ts";
import { checkRunOptions } from "../../src/run/run-options.ts";
import { SubtaskLoop } from "../../src/run/subtask-loop.ts";
import { alignmentMemory, WatermarkAlignment } from "../../src/run/watermark-alignment.ts";
import { runPipeline } from "../../src/api/run-pipeline.ts";

/** Same as `runProgram`, but all subtasks share this thread, so that they can use a virtual clock. */
export function runSubtasks(
  pipeline: Pipeline,
  subtasks: number,
  options: RunOptions,
): PipelineRun {
  if (subtasks === 1) return runPipeline(pipeline, options);
  const checked = checkRunOptions(options);
  const graph = pipeline.checkedGraph();
  return new PipelineRun(graph, checked, (restored, events) => {
    const memory = alignmentMemory(subtasks, graph);
    const loops: SubtaskLoop[] = Array.from({ length: subtasks }, (_, subtask) => {
      const alignment = new WatermarkAlignment(memory, subtask, subtasks);
      return new SubtaskLoop(
        graph,
        {
          ...checked,
          restored,
          hasDurableCheckpoints: isDurable(checked.checkpoints),
          subtask,
          subtasks,
          alignment,
          exchange: {
            batchRecords: 16,
            credits: 4,
            send: (edge, target, batch) => {
              loops[target]?.subtask.job.gates[edge]?.receive(subtask, batch);
              loops[target]?.wake();
            },
            onForwarded: (edge, writer) => {
              loops[writer]?.subtask.job.outputs[edge]?.credit(subtask, 1);
              loops[writer]?.wake();
            },
          },
        },
        events(subtask),
      );
    });
    return loops;
  });
}

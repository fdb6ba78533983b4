import { describe, expect, it } from "vitest";
import { mergeLayers } from "../../../src/checkpoint/merge-keyed.ts";
import { layerOfSubtasks } from "../../../src/checkpoint/merge-layers.ts";
import { readLayer } from "../../../src/checkpoint/read-layers.ts";
import type { CheckpointLayer } from "../../../src/core/state/layer.ts";
import { boundedDisorder, createPipeline, fromArray, MemorySink } from "../../../src/index.ts";
import { Job } from "../../../src/job/job.ts";
import { v8Codec } from "../../../src/checkpoint/v8-codec.ts";

const pipeline = createPipeline();
pipeline
  .from(fromArray<number>([]), { watermarks: boundedDisorder((atMs) => atMs, 0) })
  .named("times")
  .keyBy(() => "key")
  .process((context) => ({
    onRecord: (ms) => void (ms <= context.watermarkMs && context.countLate()),
  }))
  .named("late")
  .to(new MemorySink(), "sink");

/** Pushes each subtask's timestamps, in subtask order, and then takes a checkpoint. */
function run(
  restored: readonly CheckpointLayer[],
  inputs: readonly (readonly number[] | "end")[],
): { readonly layer: CheckpointLayer; readonly late: number } {
  const jobs: Job[] = inputs.map((_, subtask) => {
    return new Job(pipeline.graph, {
      codec: v8Codec,
      keyGroups: 4,
      nowMs: 0,
      restored,
      subtask,
      subtasks: inputs.length,
      exchange: {
        batchRecords: 100,
        credits: 100,
        send: (edge, target, batch) => jobs[target]!.gates[edge]!.receive(subtask, batch),
        onForwarded: () => {},
      },
    });
  });
  const deliver = (): void => {
    for (const output of jobs.flatMap(({ outputs }) => outputs)) output.flush();
    for (const gate of jobs.flatMap(({ gates }) => gates)) {
      while (gate.forward());
    }
  };
  for (const [at, records] of inputs.entries()) {
    const source = jobs[at]!.sources.get("times")!;
    if (records === "end") source.end();
    else source.push({ records, split: `${at}`, position: 0 });
    deliver();
  }
  const id = restored.length + 1;
  for (const job of jobs) job.barrier(id);
  deliver();
  return {
    layer: layerOfSubtasks(jobs.map((job) => job.takeLayer(id)!)),
    late: jobs.reduce((sum, job) => sum + (job.dropped().get("late")?.late ?? 0), 0),
  };
}

describe("several subtasks after a finished run in one subtask", () => {
  it.each(["separate", "merged"])(
    "do not resume the watermarks of an earlier parallel run from %s layers",
    async (form) => {
      const stopped = run([], [[], [500]]).layer;
      const layers = [stopped, run([stopped], ["end"]).layer];
      const merged = await readLayer(mergeLayers(layers, false, v8Codec));
      expect(run(form === "merged" ? [merged] : layers, [[600], [1]]).late).toBe(0);
    },
  );
});

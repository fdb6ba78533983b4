import { is } from "@quorate/runtime/options/internal";
import { runGraph } from "../run/run-graph.ts";
import type { Pipeline } from "./pipeline.ts";
import { validate } from "../base/stream-error.ts";
import type { PipelineRun } from "../run/pipeline-run.ts";
import { checkRunOptions, type RunOptions } from "../run/run-options.ts";

const PIPELINE = is.object("the result of createPipeline()", ["checkedGraph"]);

/**
 * Runs a pipeline in this thread until its sources end or it is stopped. It resumes from the newest
 * checkpoint in `checkpoints`, if there is one. Each record affects state and transactional sinks
 * exactly once, regardless of failures and restarts.
 *
 * @throws {StreamError} `invalid-option`, `invalid-graph`. Later failures reject `done`.
 */
export function runPipeline(pipeline: Pipeline, options: RunOptions = {}): PipelineRun {
  validate.argument("pipeline", pipeline, PIPELINE);
  const checked = checkRunOptions(options);
  return runGraph(pipeline.checkedGraph(), checked);
}

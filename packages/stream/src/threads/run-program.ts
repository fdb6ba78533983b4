import { existsSync, statSync } from "node:fs";
import { pathToFileURL } from "node:url";
import { MessageChannel, type MessagePort } from "node:worker_threads";
import { is, type OptionRules, type Rule } from "@quorate/runtime/options/internal";
import { hasLogger } from "@quorate/runtime/internal";
import { ThreadLogs } from "@quorate/runtime/threads/internal";
import type { StoredLayer } from "../core/state/layer.ts";
import { layerOfSubtask } from "../job/restored-layers.ts";
import { validate } from "../base/stream-error.ts";
import type { SubtaskFactory } from "../run/attempt.ts";
import { isDurable } from "../checkpoint/memory-checkpoints.ts";
import { PipelineRun } from "../run/pipeline-run.ts";
import {
  type CheckedRunOptions,
  checkRunOptions,
  RUN_RULES,
  type RunOptions,
} from "../run/run-options.ts";
import { alignmentMemory } from "../run/watermark-alignment.ts";
import { loadProgram } from "./load-program.ts";
import { ThreadHandle } from "./thread-handle.ts";
import type { ThreadOptions } from "./thread-messages.ts";
import { threadProgram } from "./thread-program.ts";

/** Options for `runProgram`. */
export interface ProgramOptions extends Omit<RunOptions, "codec"> {
  /** Number of threads, at most `keyGroups`. Each runs one subtask of every operator. @default 1 */
  readonly parallelism?: number;
  /** Plain data that is passed to the program in each thread. */
  readonly argument?: unknown;
  /** Number of records at which a batch is sent to another thread. @default 512 */
  readonly batchRecords?: number;
  /** Maximum number of batches in flight per edge and pair of threads. @default 8 */
  readonly credits?: number;
}

const MODULE_URL: Rule = {
  expected: "the path or URL of a module",
  accepts: (value) => value instanceof URL || is.nonEmptyString.accepts(value),
};

const { codec: _codec, ...SHARED_RULES } = RUN_RULES;
const RULES: OptionRules<ProgramOptions> = {
  ...SHARED_RULES,
  parallelism: is.integer({ min: 1 }),
  argument: is.anything,
  batchRecords: is.integer({ min: 1 }),
  credits: is.integer({ min: 1 }),
};

/**
 * Runs a pipeline on worker threads. The default export of the module at `url` must be a
 * `PipelineProgram`. Its optional `codec` export serializes state and the records sent
 * between threads.
 *
 * The pipeline is also built in the calling thread, where sinks recover. Whatever a sink stores
 * must therefore be reachable from every thread. The next run may use a different `parallelism`;
 * state is redistributed by key group.
 *
 * @param url A URL, or a path that is absolute or relative to the working directory.
 * @throws {StreamError} `invalid-option`, `invalid-graph`, `worker-failed`. Later
 * failures reject `done`.
 */
export async function runProgram(
  url: URL | string,
  options: ProgramOptions = {},
): Promise<PipelineRun> {
  validate.argument("url", url, MODULE_URL);
  const given = validate.options("runProgram", options, RULES);
  const { parallelism = 1, argument, batchRecords = 512, credits = 8, ...rest } = given;
  const program = specifierOf(String(url));
  // Throws if a bundler left out the workers' entry point. Check before loading the module: if that
  // awaits this run at its top level, loading never ends and the error would not be seen.
  threadProgram();
  const { pipeline, codec } = await loadProgram(program, argument);
  const checked = checkRunOptions({ ...rest, codec });
  const { keyGroups } = checked;
  validate.argument("parallelism", parallelism, is.integer({ min: 1, max: keyGroups }));
  const threadOptions = { ...threadOptionsOf(checked), batchRecords, credits };
  const logs = new ThreadLogs(checked.clock);
  const createSubtasks: SubtaskFactory = (restored, events, checkpointStoreId) => {
    const peers = meshOf(parallelism);
    const alignment = alignmentMemory(parallelism, pipeline.graph);
    return peers.map((ports, subtask) => {
      const data = {
        program,
        argument,
        subtask,
        subtasks: parallelism,
        peers: [],
        restored: [],
        alignment,
        options: { ...threadOptions, checkpointStoreId },
        forwardsLogs: hasLogger(),
      };
      const layers = partOf(restored, keyGroups, subtask, parallelism);
      return new ThreadHandle(data, layers, ports, checked.clock, events(subtask), logs);
    });
  };
  return new PipelineRun(pipeline.checkedGraph(), checked, createSubtasks);
}

/** Converts a path to a URL. `import()` resolves anything else, such as the name of a package. */
function specifierOf(module: string): string {
  const isPath = /^(\.|[a-z]:)/i.test(module) || (existsSync(module) && statSync(module).isFile());
  return isPath ? pathToFileURL(module).href : module;
}

function threadOptionsOf(
  options: CheckedRunOptions,
): Omit<ThreadOptions, "batchRecords" | "credits"> {
  const { keyGroups, sinkRecords, maxDriftMs, tickMs, isObserved, onError, allowDropped } = options;
  const state = options.state && {
    module: options.state.module,
    exportName: options.state.exportName,
    options: options.state.options,
  };
  return {
    keyGroups,
    sinkRecords,
    maxDriftMs,
    tickMs,
    isObserved,
    onError,
    allowDropped,
    state,
    closeWindowsAtEnd: options.closeWindowsAtEnd,
    hasDurableCheckpoints: isDurable(options.checkpoints),
    checkpointLocation: options.checkpoints.location,
  };
}

/** Creates a message channel between each pair of subtasks. */
function meshOf(subtasks: number): (MessagePort | null)[][] {
  const ports: (MessagePort | null)[][] = Array.from({ length: subtasks }, () =>
    Array.from({ length: subtasks }, () => null),
  );
  for (let one = 0; one < subtasks; one++) {
    for (let other = one + 1; other < subtasks; other++) {
      const { port1, port2 } = new MessageChannel();
      (ports[one] as (MessagePort | null)[])[other] = port1;
      (ports[other] as (MessagePort | null)[])[one] = port2;
    }
  }
  return ports;
}

/** Selects one subtask's state, so that its thread is not sent the state of the others. */
function partOf(
  layers: readonly StoredLayer[],
  keyGroups: number,
  subtask: number,
  subtasks: number,
): readonly StoredLayer[] {
  return layers.map(({ id, operators }) => ({
    id,
    operators: new Map(
      [...operators].map(([operator, layer]) => {
        return [operator, layerOfSubtask(layer, keyGroups, subtask, subtasks)] as const;
      }),
    ),
  }));
}

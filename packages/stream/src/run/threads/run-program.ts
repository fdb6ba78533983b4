import { MessageChannel, type MessagePort } from "node:worker_threads";
import { is, type OptionRules, type Rule } from "@quorate/runtime/options";
import type { StoredLayer } from "../../core/state/layer.ts";
import { layerOfSubtask } from "../../core/state/restored-layers.ts";
import { validate } from "../../stream-error.ts";
import type { SubtaskFactory } from "../attempt.ts";
import { PipelineRun } from "../pipeline-run.ts";
import {
  type CheckedRunOptions,
  checkRunOptions,
  RUN_RULES,
  type RunOptions,
} from "../run-options.ts";
import { alignmentMemory } from "../watermark-alignment.ts";
import { loadProgram } from "./load-program.ts";
import { ThreadHandle } from "./thread-handle.ts";
import type { ThreadOptions } from "./thread-messages.ts";
import { threadProgram } from "./thread-program.ts";

export interface ProgramOptions extends Omit<RunOptions, "codec"> {
  /** Threads: each runs one subtask of every operator. At most `keyGroups`. @default 1 */
  readonly parallelism?: number;
  /** Given to the program in each thread: plain data. */
  readonly argument?: unknown;
  /** Records after which a batch goes to another thread. @default 512 */
  readonly batchRecords?: number;
  /** Batches of an edge on their way from one thread to another. @default 8 */
  readonly credits?: number;
}

const MODULE_URL: Rule = {
  expected: "the URL of a module",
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
 * Runs the pipeline of a module on threads. Its default export is a `PipelineProgram`; records that are
 * exchanged between threads, and state, become bytes by its `codec` export, or by V8's. The program is
 * made here too: sinks recover in this thread, so what they keep must be reachable from any.
 *
 * A restart, and a next run, may have another `parallelism`: state moves by its key groups.
 *
 * @throws {StreamError} `invalid-option`, `worker-failed`; what fails later is in `done`
 */
export async function runProgram(
  url: URL | string,
  options: ProgramOptions = {},
): Promise<PipelineRun> {
  validate.argument("url", url, MODULE_URL);
  const given = validate.options("runProgram", options, RULES);
  const { parallelism = 1, argument, batchRecords = 512, credits = 8, ...rest } = given;
  const program = String(url);
  // Before the module: one that waits for this run to be loaded would never say what is wrong.
  threadProgram();
  const { pipeline, codec } = await loadProgram(program, argument);
  const checked = checkRunOptions({ ...rest, codec });
  const { keyGroups } = checked;
  validate.argument("parallelism", parallelism, is.integer({ min: 1, max: keyGroups }));
  const threadOptions = { ...threadOptionsOf(checked), batchRecords, credits };
  const make: SubtaskFactory = (restored, events) => {
    const peers = meshOf(parallelism);
    const alignment = alignmentMemory(parallelism);
    return peers.map((ports, subtask) => {
      const data = {
        program,
        argument,
        subtask,
        subtasks: parallelism,
        peers: [],
        restored: [],
        alignment,
        options: threadOptions,
      };
      const layers = partOf(restored, keyGroups, subtask, parallelism);
      return new ThreadHandle(data, layers, ports, checked.clock, events(subtask));
    });
  };
  return new PipelineRun(pipeline.checkedGraph(), checked, make);
}

function threadOptionsOf(
  options: CheckedRunOptions,
): Omit<ThreadOptions, "batchRecords" | "credits"> {
  const { keyGroups, sinkRecords, maxDriftMs, tickMs, isObserved, onError, allowDropped } = options;
  const state = options.state && { module: options.state.module, options: options.state.options };
  return { keyGroups, sinkRecords, maxDriftMs, tickMs, isObserved, onError, allowDropped, state };
}

/** A port from each subtask to each other one. */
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

/** So that a thread is not sent the state of others. */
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

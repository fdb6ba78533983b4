import { importModule } from "@quorate/runtime/command-line/internal";
import { messageOf } from "@quorate/runtime/options/internal";
import type { StateCodec } from "../core/state/layer.ts";
import type { StateBackend, StateBackendReference } from "../core/state/state-backend.ts";
import { Pipeline } from "../api/pipeline.ts";
import { StreamError } from "../base/stream-error.ts";
import { v8Codec } from "../checkpoint/v8-codec.ts";

/**
 * The default export of a program module. It must build the same pipeline in every thread.
 * `argument` is the plain data that was passed to `runProgram`.
 */
export type PipelineProgram<Argument = unknown> = (
  argument: Argument,
) => Pipeline | Promise<Pipeline>;

export interface LoadedProgram {
  readonly pipeline: Pipeline;
  /** The module's `codec` export. @default V8's structured clone */
  readonly codec: StateCodec;
}

/** @throws {StreamError} `worker-failed` if the module cannot be loaded or returns no pipeline. */
export async function loadProgram(url: string, argument: unknown): Promise<LoadedProgram> {
  const module = await load(url);
  const { default: program, codec = v8Codec } = module as {
    readonly default?: unknown;
    readonly codec?: StateCodec;
  };
  if (typeof program !== "function") throw noPipeline(url);
  const pipeline: unknown = await (program as PipelineProgram)(argument);
  if (!(pipeline instanceof Pipeline)) throw noPipeline(url);
  return { pipeline, codec };
}

/** @throws {StreamError} `worker-failed` if the backend's module cannot be loaded. */
export async function loadState({
  module,
  exportName,
  options,
}: StateBackendReference): Promise<StateBackend> {
  const exports = (await load(module)) as Record<string, (options: unknown) => StateBackend>;
  return exports[exportName]!(options);
}

const BUNDLED =
  "bundlers omit modules that are loaded by URL, so make this one an entry point of its own";

async function load(url: string): Promise<unknown> {
  try {
    return await importModule(url, () => import("jiti"));
  } catch (cause) {
    const isMissing = String((cause as NodeJS.ErrnoException)?.code).endsWith("MODULE_NOT_FOUND");
    const reason = `${messageOf(cause)}${isMissing ? `; ${BUNDLED}` : ""}`;
    const message = `cannot load ${url}: ${reason}`;
    throw new StreamError("worker-failed", message, { cause });
  }
}

function noPipeline(url: string): StreamError {
  const rule = "its default export must be a function that returns a pipeline";
  return new StreamError("worker-failed", `${url} is not a pipeline program: ${rule}`);
}

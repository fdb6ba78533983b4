import { channel, tracingChannel } from "node:diagnostics_channel";
import { propagation, ROOT_CONTEXT } from "@opentelemetry/api";
import { RuntimeError } from "@quorate/runtime";
import { is, type OptionRules, Validator } from "@quorate/runtime/options/internal";
import type { ContextChange, Operation } from "@quorate/runtime/tracing";
import { type Convention, CONVENTIONS } from "./conventions.ts";
import { FaultBarrier } from "./fault-barrier.ts";
import { Recorder } from "./recorder.ts";

/** Options for `instrument`. */
export interface InstrumentOptions {
  /**
   * Whether an operation outside any trace gets no span, so that polling and heartbeats create
   * none. HTTP requests, publishes, jobs, sagas, MapReduce jobs and checkpoints always get one.
   * Metrics count every operation.
   *
   * @default true
   */
  readonly requireParentSpan?: boolean;
  /**
   * Whether spans record keys, lock names, job and saga IDs and URL paths, which may identify a
   * person. Values and payloads are never recorded.
   *
   * @default false
   */
  readonly recordKeys?: boolean;
  /**
   * Whether spans record the message and stack of an error, which may quote a key or a payload.
   * Its code or class is always recorded.
   *
   * @default false
   */
  readonly recordErrorMessages?: boolean;
  /**
   * Whether consensus groups and the names of MapReduce jobs add no metric series. `rpc.method` and
   * the name of its span then omit the group, and `quorate.mapreduce.job` is only on spans.
   *
   * @default true
   */
  readonly lowCardinality?: boolean;
}

const RULES: OptionRules<InstrumentOptions> = {
  requireParentSpan: is.boolean,
  recordKeys: is.boolean,
  recordErrorMessages: is.boolean,
  lowCardinality: is.boolean,
};
const validate = new Validator((message) => new RuntimeError("invalid-option", message));

/** The global that holds the function that undoes the last call, from any copy of this package. */
const UNDO = Symbol.for("quorate.instrumentation");
const host = globalThis as { [UNDO]?: () => void };

/**
 * Records spans and metrics for the operations of all Quorate packages in this thread. It uses the
 * globally registered tracer provider, meter provider, context manager and propagator, which may
 * be registered before or after this call. A second call replaces the first.
 *
 * @returns A function that stops the recording.
 * @throws {RuntimeError} `invalid-option`.
 */
export function instrument(options?: InstrumentOptions): () => void {
  const defaults = {
    requireParentSpan: true,
    recordKeys: false,
    recordErrorMessages: false,
    lowCardinality: true,
  };
  const settings = { ...defaults, ...validate.options("instrument", options, RULES) };
  host[UNDO]?.();
  const subscriptions = [followContextChanges()];
  for (const [name, convention] of Object.entries(CONVENTIONS)) {
    const barrier = new FaultBarrier(name);
    const recorder = new Recorder(convention as Convention<unknown>, settings, barrier);
    const { start, asyncEnd } = tracingChannel(`quorate:${name}`);
    subscriptions.push(
      subscribe(
        start,
        barrier.guard((operation: Operation<unknown>) => recorder.start(operation)),
      ),
      subscribe(
        asyncEnd,
        barrier.guard((operation: Operation<unknown>) => recorder.end(operation)),
      ),
    );
  }
  return (host[UNDO] = () => {
    for (const unsubscribe of subscriptions.splice(0)) unsubscribe();
  });
}

function subscribe(
  to: ReturnType<typeof channel>,
  listener: (message: unknown) => void,
): () => void {
  to.subscribe(listener);
  return () => to.unsubscribe(listener);
}

function followContextChanges(): () => void {
  const barrier = new FaultBarrier("context");
  const enter = (change: ContextChange): void => {
    const received = propagation.extract(ROOT_CONTEXT, change.receivedHeaders);
    change.scope = (work) => barrier.runIn(received, work);
  };
  return subscribe(channel("quorate:context"), barrier.guard(enter));
}

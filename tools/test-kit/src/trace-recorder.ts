/** A minimal tracer and logger for the tests of any package. Both are removed after the test. */
import { AsyncLocalStorage } from "node:async_hooks";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { onTestFinished } from "vitest";
import { type LogFields, setLogger } from "@quorate/runtime";
import type { Operation, OperationDetails } from "@quorate/runtime/tracing";

export interface Span extends Operation<Record<string, unknown>> {
  /** The caller and the enclosing operations, such as `alice > lock:wait`. */
  path: string;
  ends: number;
}

/** Records the named operations, and sets their scopes. */
export class TraceRecorder {
  readonly spans: Span[] = [];
  /** Called at the start of each operation. */
  onStart: (span: Span) => void = () => {};
  readonly #storage = new AsyncLocalStorage<string>();

  constructor(...names: readonly (keyof OperationDetails)[]) {
    listen("quorate:context", (change) => {
      change.scope = (work) => this.as("none", work);
    });
    for (const name of names) {
      listen(`tracing:quorate:${name}:start`, (span) => {
        span.path = `${this.current} > ${name}`;
        span.ends = 0;
        span.scope = (work) => this.as(span.path, work);
        this.spans.push(span);
        this.onStart(span);
      });
      listen(`tracing:quorate:${name}:asyncEnd`, (span) => span.ends++);
    }
    onTestFinished(() => this.#storage.disable());
  }

  /** The path of the current async context, which is `none` outside any trace. */
  get current(): string {
    return this.#storage.getStore() ?? "none";
  }

  /** Runs `work` in the trace of `caller`. */
  as<T>(caller: string, work: () => T): T {
    return this.#storage.run(caller, work);
  }
}

/** Returns a list that receives the level and fields of each log line. */
export function recordLogs(): readonly (LogFields & { readonly level: string })[] {
  const lines: (LogFields & { level: string })[] = [];
  setLogger({
    warn: (fields) => lines.push({ level: "warn", ...fields }),
    error: (fields) => lines.push({ level: "error", ...fields }),
  });
  onTestFinished(() => setLogger(undefined));
  return lines;
}

function listen(name: string, listener: (message: Span) => unknown): void {
  const subscriber = (message: unknown): void => void listener(message as Span);
  subscribe(name, subscriber);
  onTestFinished(() => void unsubscribe(name, subscriber));
}

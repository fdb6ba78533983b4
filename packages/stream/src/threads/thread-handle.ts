import { messageOf } from "@quorate/runtime/options/internal";
import type { MessagePort } from "node:worker_threads";
import { Worker as Thread } from "node:worker_threads";
import { type Clock, pause } from "@quorate/runtime";
import type { ThreadLogs } from "@quorate/runtime/threads/internal";
import { readBytes } from "../checkpoint/read-layers.ts";
import type { StoredLayer } from "../core/state/layer.ts";
import { StreamError } from "../base/stream-error.ts";
import type { SubtaskMetrics } from "../run/metrics.ts";
import type { SubtaskEvents, SubtaskHandle } from "../run/subtask-handle.ts";
import {
  receivedError,
  type RowsPlace,
  sentError,
  type SentLayer,
  type ThreadCommand,
  type ThreadData,
  type ThreadEvent,
} from "./thread-messages.ts";
import { threadProgram } from "./thread-program.ts";

/** Time that a thread gets to close its sources and sinks before it is terminated. */
const CLOSE_MS = 5_000;

/** Controls a subtask that runs in its own worker thread. */
export class ThreadHandle implements SubtaskHandle {
  readonly #thread: Thread;
  readonly #restored: readonly StoredLayer[];
  readonly #clock: Clock;
  readonly #events: SubtaskEvents;
  readonly #logs: ThreadLogs;
  readonly #starting = createWaiter<void>();
  readonly #closing = createWaiter<void>();
  readonly #committing = new Map<number, PromiseWithResolvers<void>>();
  #measuring: PromiseWithResolvers<SubtaskMetrics> | undefined;
  #isClosed = false;
  #hasExited = false;

  /** `restored` contains only this subtask's state. */
  constructor(
    data: ThreadData,
    restored: readonly StoredLayer[],
    peers: readonly (MessagePort | null)[],
    clock: Clock,
    events: SubtaskEvents,
    logs: ThreadLogs,
  ) {
    const { program, options } = threadProgram();
    this.#restored = restored;
    this.#clock = clock;
    this.#events = events;
    this.#logs = logs;
    this.#thread = new Thread(program, {
      ...options,
      workerData: { ...data, restored: restored.map(toSentLayer), peers },
      transferList: peers.filter((peer) => peer !== null),
    });
    let reason = "it exited unexpectedly";
    this.#thread.on("message", (event: ThreadEvent) => this.#onEvent(event));
    this.#thread.on("error", (error) => (reason = messageOf(error)));
    this.#thread.on("exit", (code) => {
      this.#hasExited = true;
      const message = `the thread of subtask ${data.subtask} died: ${reason} (exit code ${code})`;
      this.#fail(new StreamError("worker-failed", message));
      this.#closing.resolve();
    });
  }

  start(): Promise<void> {
    this.#send({ kind: "start" });
    return this.#starting.promise;
  }

  barrier(id: number, isFinal: boolean): void {
    this.#send({ kind: "barrier", id, isFinal });
  }

  commit(id: number): Promise<void> {
    const waiter = createWaiter<void>();
    this.#committing.set(id, waiter);
    this.#send({ kind: "commit", id });
    return waiter.promise;
  }

  metrics(): Promise<SubtaskMetrics> {
    if (!this.#measuring) {
      this.#measuring = createWaiter();
      this.#send({ kind: "metrics" });
    }
    return this.#measuring.promise;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    if (this.#hasExited) return;
    this.#send({ kind: "close" });
    await pause(this.#clock, CLOSE_MS, [], this.#closing.promise);
    await this.#thread.terminate();
  }

  #send(command: ThreadCommand): void {
    this.#thread.postMessage(command, []);
  }

  #onEvent(event: ThreadEvent): void {
    switch (event.kind) {
      case "started":
        return this.#starting.resolve();
      case "closed":
        return this.#closing.resolve();
      case "ended":
        return this.#isClosed ? undefined : this.#events.onEnded();
      case "part":
        return this.#isClosed ? undefined : this.#events.onPart(event.part);
      case "deferring":
        return this.#isClosed ? undefined : this.#events.onDeferring?.(event.isDeferring);
      case "needs-checkpoint":
        return this.#isClosed ? undefined : this.#events.onNeedsCheckpoint?.();
      case "committed":
        this.#committing.get(event.id)?.resolve();
        return void this.#committing.delete(event.id);
      case "read":
        return void this.#read(event.call, event.rows);
      case "metrics":
        this.#measuring?.resolve(event.metrics);
        return void (this.#measuring = undefined);
      case "log":
        return this.#logs.log(event.line);
      case "failed":
        return this.#fail(receivedError(event.error));
    }
  }

  async #read(call: number, { layer, operator, group }: RowsPlace): Promise<void> {
    try {
      const rows = this.#restored[layer]?.operators.get(operator)?.groups.get(group);
      if (!rows) throw new Error(`layer ${layer} has no rows of ${operator}`);
      this.#send({ kind: "rows", call, bytes: await readBytes(rows) });
    } catch (error) {
      this.#send({ kind: "unread", call, error: sentError(error) });
    }
  }

  #fail(error: StreamError): void {
    this.#starting.reject(error);
    this.#measuring?.reject(error);
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#events.onFailed(error);
  }
}

function toSentLayer({ id, operators }: StoredLayer): SentLayer {
  const layers = [...operators].map(([operator, { own, groups }]) => {
    const loaded = [...groups].map(([group, bytes]) => {
      return [group, bytes instanceof Uint8Array ? bytes : null] as const;
    });
    return [operator, { own, groups: new Map(loaded) }] as const;
  });
  return { id, operators: new Map(layers) };
}

/** A promise that is settled from outside. An unobserved rejection is ignored. */
function createWaiter<T>(): PromiseWithResolvers<T> {
  const waiter = Promise.withResolvers<T>();
  waiter.promise.catch(() => {});
  return waiter;
}

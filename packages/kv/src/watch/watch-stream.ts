import { is, type OptionRules } from "@quorate/runtime/options/internal";
import { KvError, validate } from "../kv-error.ts";
import type { HistoryReader } from "./history-reader.ts";
import { TurnQueue } from "./turn-queue.ts";
import { Watcher } from "./watcher.ts";
import type { WatchGroups } from "./watch-groups.ts";
import type { WatchMessage } from "./watch-message.ts";
import { targetOf, type WatchRequest } from "./watch-request.ts";

/** Maximum watches per stream. Further watches are rejected as `overloaded`. */
const MAX_WATCHES = 100_000;
const DEFAULT_MESSAGE_BYTES = 1_048_576;

/** Options for `WatchHub.openStream`. */
export interface WatchStreamOptions {
  /**
   * Called when a message may be available after `next` returned undefined. Do not call `next` from
   * within this callback; schedule the call instead.
   *
   * @default no callback
   */
  readonly onReadable?: () => void;
  /**
   * Approximate maximum size of the events in one message, at least 1 byte. A larger revision is
   * split into fragments of at least one event each.
   *
   * @default 1_048_576
   */
  readonly maxMessageBytes?: number;
}

const RULES: OptionRules<WatchStreamOptions> = {
  onReadable: is.function,
  maxMessageBytes: is.number({ min: 1, max: Infinity }),
};

/**
 * A set of watches whose messages the caller pulls one at a time. A slow caller costs no memory:
 * each watch stores only its position and reads missed events from the store's history.
 */
export class WatchStream {
  readonly maxMessageBytes: number;
  readonly #groups: WatchGroups;
  readonly #history: HistoryReader;
  readonly #onReadable: () => void;
  readonly #watchers = new Map<number, Watcher>();
  /** The watches that may have a message, in round-robin order. */
  readonly #ready = new TurnQueue<Watcher>();
  #nextId = 1;
  #isTaking = false;
  /** The steps of history that this stream has read since its caller last yielded. */
  #work = 0;

  constructor(groups: WatchGroups, history: HistoryReader, options: WatchStreamOptions) {
    const checked = validate.options("openStream", options, RULES);
    const { onReadable = () => {}, maxMessageBytes = DEFAULT_MESSAGE_BYTES } = checked;
    this.#groups = groups;
    this.#history = history;
    this.#onReadable = onReadable;
    this.maxMessageBytes = maxMessageBytes;
  }

  get size(): number {
    return this.#watchers.size;
  }

  /**
   * Starts a watch and returns its ID, which is unique within this stream.
   *
   * @throws {KvError} `empty-key`, `invalid-option`, `overloaded`.
   */
  watch(request: WatchRequest): number {
    const target = targetOf(request);
    if (this.#watchers.size >= MAX_WATCHES) {
      throw new KvError("overloaded", `the stream already has ${MAX_WATCHES} watches`);
    }
    const id = this.#nextId++;
    const group = this.#groups.join(target);
    const next = request.startRevision || this.#history.revision + 1;
    const watcher = new Watcher(id, group, { stream: this, history: this.#history, next });
    group.members.add(watcher);
    this.#watchers.set(id, watcher);
    return id;
  }

  /** Cancels a watch. Returns false if no watch has this ID. */
  cancel(watchId: number): boolean {
    const watcher = this.#watchers.get(watchId);
    if (!watcher) return false;
    this.#watchers.delete(watchId);
    this.#ready.delete(watcher.readyTurn);
    this.#groups.leave(watcher.group, watcher);
    return true;
  }

  /** Requests a `progress` message from one watch, or from all, once it has caught up. */
  requestProgress(watchId?: number): void {
    if (watchId !== undefined) this.#watchers.get(watchId)?.wantProgress();
    else for (const watcher of this.#watchers.values()) watcher.wantProgress();
  }

  /**
   * Returns the next message, or undefined if there is none until `onReadable` is called. `working`
   * follows a step through history: yield to other work, then call again.
   */
  next(): WatchMessage | "working" | undefined {
    const { work } = this.#history;
    const taken = this.#work >= 1 && this.#ready.size > 0 ? "working" : this.#take();
    this.#work = typeof taken === "object" ? this.#work + this.#history.work - work : 0;
    return taken;
  }

  #take(): WatchMessage | "working" | undefined {
    this.#isTaking = true;
    try {
      for (let watcher = this.#ready.take(); watcher; watcher = this.#ready.take()) {
        const taken = watcher.take();
        if (taken === undefined) continue;
        if (taken !== "working" && taken.kind === "compacted") this.cancel(taken.watchId);
        return taken;
      }
      return undefined;
    } finally {
      this.#isTaking = false;
    }
  }

  /** Cancels all watches. */
  close(): void {
    for (const id of Array.from(this.#watchers.keys())) this.cancel(id);
  }

  /** Called by a watch that may have a message. */
  ready(watcher: Watcher): void {
    const wasEmpty = this.#ready.size === 0;
    this.#ready.add(watcher.readyTurn);
    if (wasEmpty && !this.#isTaking) this.#onReadable();
  }
}

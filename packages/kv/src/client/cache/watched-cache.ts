import { setMaxListeners } from "node:events";
import { Backoff, type Clock, pause, type Random, type Timer } from "@quorate/runtime";
import { emitWarning, Listeners } from "@quorate/runtime/internal";
import { describeValue, is, type OptionRules } from "@quorate/runtime/options/internal";
import { describeMetrics, type MetricTable } from "@quorate/runtime/metrics/internal";
import {
  BYTES_LIKE_RULE,
  type ByteString,
  type BytesLike,
  toByteString,
  utf8,
} from "../../byte-string.ts";
import { KvError, validate } from "../../kv-error.ts";
import type { KeyValue } from "../../operation-result.ts";
import { type KeyRange, withPrefix } from "../../prefix.ts";
import type { WatchEvent } from "../../watch/watch-event.ts";
import { CALL_RULES, checkOptions, NATURAL } from "../call-arguments.ts";
import type { CallOptions } from "../client-options.ts";
import type { ExtendedKvClient } from "../kv-client.ts";
import { scan } from "../scan.ts";
import type { ExtendedKvWatch } from "../watch/kv-watch.ts";
import { CacheView, toKeyValue } from "./cache-view.ts";
import type { CacheChange, CacheOptions, CacheState, KvCache } from "./kv-cache.ts";
import { withPacedPages } from "./paced-pages.ts";

type CacheMetrics = ReturnType<Required<KvCache>["metrics"]>;

const METRICS: MetricTable<CacheMetrics> = {
  revision: ["gauge", "The store revision that the cache reflects."],
  size: ["gauge", "Keys in the cache."],
  bytes: ["gauge", "Size of the cache, as maxBytes counts it."],
  isStale: ["gauge", "Whether the cache may be behind the store."],
};

const RULES: OptionRules<CacheOptions> = {
  ...CALL_RULES,
  maxBytes: is.integer({ min: 1, max: Infinity }),
  staleAfterMs: is.positiveNumber,
  onError: is.function,
};

/** Probes per `staleAfterMs`. With three, one failed probe does not make the cache stale. */
const PROBES_PER_PERIOD = 3;
/** Maximum probes that wait for the view to catch up. Beyond it, the oldest is dropped. */
const MAX_PENDING_PROBES = 16;
/** Attempts of the first load, which compaction or a store replacement can interrupt. */
const MAX_FIRST_LOADS = 5;
const PAGE_KEYS = 5_000;
const RETRY_BACKOFF = { minBackoffMs: 20, maxBackoffMs: 2_000, jitter: 0.5 };
/** Delay between reloads of data that is too large. Each one can transfer `maxBytes`. */
const TOO_LARGE_RETRY_MS = 30_000;

export interface CacheDependencies {
  readonly kv: Pick<ExtendedKvClient, "range" | "watch" | "history">;
  readonly clock: Clock;
  readonly random: Random;
  /** The default timeout of `waitFor` and `sync`. */
  readonly timeoutMs: number;
  /** Aborts when the client stops. */
  readonly stopping: AbortSignal;
}

/** The result of a linearizable read of the range's key count. */
interface Probe {
  readonly sentAtMs: number;
  readonly revision: number;
  readonly count: number;
}

/**
 * Implements `KvCache` with two loops. `#follow` applies the watch's events to the view, and
 * reloads the view when the watch cannot continue. `#monitor` probes the store's revision. When the
 * view reaches a probe's revision, it has every write acknowledged before that probe was sent.
 */
export class WatchedCache implements KvCache {
  readonly #prefix: ByteString;
  readonly #keys: KeyRange;
  readonly #maxBytes: number;
  readonly #staleAfterMs: number;
  readonly #onError: (error: unknown) => void;
  readonly #dependencies: CacheDependencies;
  readonly #changes = new Listeners<[CacheChange]>();
  readonly #states = new Listeners<[CacheState]>();
  readonly #waiters = new Set<{ readonly revision: number; readonly resolve: () => void }>();
  readonly #stopped = new AbortController();
  #view: CacheView;
  /** The client's `history` when the view was loaded. */
  #history: string | undefined;
  /** Set while the watch cannot continue from the view. */
  #needsLoad: "reloading" | "too-large" | undefined;
  #watch: ExtendedKvWatch | undefined;
  /** Probes whose revision the view has not reached yet, in the order of their replies. */
  #probes: Probe[] = [];
  /** The view has every write acknowledged before this time. */
  #confirmedAtMs = -Infinity;
  /** When the last request that got a reply was sent. */
  #contactAtMs = -Infinity;
  #error: unknown;
  #reportedState: CacheState = "fresh";
  #stateTimer: Timer | undefined;
  #running: Promise<unknown> | undefined;

  static async open(
    prefix: BytesLike,
    options: CacheOptions | undefined,
    dependencies: CacheDependencies,
  ): Promise<KvCache> {
    validate.argument("prefix", prefix, BYTES_LIKE_RULE);
    const {
      maxBytes = 67_108_864,
      staleAfterMs = 5_000,
      onError = warn,
      ...call
    } = validate.options("cache", options, RULES);
    const cache = new WatchedCache(prefix, { maxBytes, staleAfterMs, onError }, dependencies);
    for (let attempt = 1; ; attempt++) {
      try {
        await cache.#load(call);
        break;
      } catch (error) {
        if (!isHistoryLost(error) || attempt === MAX_FIRST_LOADS) throw error;
      }
    }
    cache.#start(Math.max(dependencies.timeoutMs, call.timeoutMs ?? 0));
    return cache;
  }

  private constructor(
    prefix: BytesLike,
    options: Required<Omit<CacheOptions, keyof CallOptions>>,
    dependencies: CacheDependencies,
  ) {
    this.#prefix = toByteString(prefix);
    this.#keys = withPrefix(Buffer.from(this.#prefix, "latin1"));
    this.#maxBytes = options.maxBytes;
    this.#staleAfterMs = options.staleAfterMs;
    this.#onError = options.onError;
    this.#dependencies = dependencies;
    this.#view = new CacheView(0, options.maxBytes);
    // Each pending `waitFor` adds a listener.
    setMaxListeners(0, this.#stopped.signal);
  }

  get revision(): number {
    return this.#view.revision;
  }

  get size(): number {
    return this.#view.size;
  }

  get bytes(): number {
    return this.#view.bytes;
  }

  // Computed from the clock, so that it is right even if a paused process has not run its timers.
  get state(): CacheState {
    if (this.#stopped.signal.aborted) return "stopped";
    if (!this.#isViewValid) return this.#needsLoad ?? "reloading";
    const nowMs = this.#dependencies.clock.now();
    if (nowMs < this.#confirmedAtMs + this.#staleAfterMs) return "fresh";
    return nowMs < this.#contactAtMs + this.#staleAfterMs ? "lagging" : "disconnected";
  }

  get isStale(): boolean {
    return this.state !== "fresh";
  }

  metrics(): CacheMetrics {
    const { revision, size, bytes, isStale } = this;
    return describeMetrics({ revision, size, bytes, isStale }, (writer, metrics) =>
      writer.table("quorate_kv_cache", METRICS, metrics),
    );
  }

  get error(): unknown {
    return this.isStale ? this.#error : undefined;
  }

  get(key: BytesLike): KeyValue | undefined {
    const entry = this.#view.get(this.#checkKey(key));
    return entry && toKeyValue(entry);
  }

  getString(key: BytesLike): string | undefined {
    const entry = this.#view.get(this.#checkKey(key));
    return entry && decode(entry.value);
  }

  entries(): KeyValue[] {
    return this.#view.sorted().map(toKeyValue);
  }

  getStrings(prefix?: BytesLike): Map<string, string> {
    const start = prefix === undefined ? "" : this.#checkKey(prefix);
    const entries = this.#view.sorted().filter(({ key }) => key.startsWith(start));
    return new Map(entries.map(({ key, value }) => [decode(key), decode(value)]));
  }

  onChange(listener: (change: CacheChange) => void): () => void {
    return this.#changes.add(this.#guard(listener));
  }

  onState(listener: (state: CacheState) => void): () => void {
    return this.#states.add(this.#guard(listener));
  }

  async waitFor(revision: number, options?: CallOptions): Promise<void> {
    validate.argument("revision", revision, NATURAL);
    const call = checkOptions("waitFor", options, CALL_RULES);
    await this.#waitFor(revision, call.timeoutMs ?? this.#dependencies.timeoutMs, call.signal);
  }

  async sync(options?: CallOptions): Promise<void> {
    const call = checkOptions("sync", options, CALL_RULES);
    const { clock, timeoutMs } = this.#dependencies;
    const deadlineMs = clock.now() + (call.timeoutMs ?? timeoutMs);
    this.#stopped.signal.throwIfAborted();
    const revision = await this.#probe(call);
    await this.#waitFor(revision, Math.max(0, deadlineMs - clock.now()), call.signal);
  }

  async stop(): Promise<void> {
    this.#halt();
    await this.#running;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
  }

  get #isViewValid(): boolean {
    return this.#needsLoad === undefined && this.#history === this.#dependencies.kv.history;
  }

  #start(reloadTimeoutMs: number): void {
    const { stopping } = this.#dependencies;
    stopping.addEventListener("abort", this.#halt);
    if (stopping.aborted) return this.#halt();
    this.#update();
    this.#running = Promise.all([this.#follow(reloadTimeoutMs), this.#monitor()]);
  }

  readonly #halt = (): void => {
    this.#dependencies.stopping.removeEventListener("abort", this.#halt);
    this.#stopped.abort(new KvError("stopped", "the cache was stopped"));
    this.#update();
  };

  /** Replaces the view with the keys at the store's current revision. Returns the old view. */
  async #load(call: CallOptions): Promise<CacheView> {
    const { kv, clock } = this.#dependencies;
    const sentAtMs = clock.now();
    const { revision, count } = await kv.range(this.#keys, { ...call, countOnly: true });
    const { history } = kv;
    const view = new CacheView(revision, this.#maxBytes);
    view.checkCapacity(count);
    if (count > 0) {
      const pages = { ...call, revision, pageKeys: PAGE_KEYS };
      const paced = withPacedPages(kv, clock, clock.now() - sentAtMs);
      for await (const entry of scan(paced, this.#keys, pages)) view.load(entry);
    }
    if (kv.history !== history) {
      const message = "the store was replaced while the cache was loading";
      throw new KvError("compacted", message, { isStoreReplaced: true });
    }
    this.#stopped.signal.throwIfAborted();
    const previous = this.#view;
    this.#view = view;
    this.#history = history;
    this.#needsLoad = undefined;
    this.#probes = [];
    this.#confirmedAtMs = sentAtMs;
    this.#contactAtMs = Math.max(this.#contactAtMs, sentAtMs);
    return previous;
  }

  async #follow(timeoutMs: number): Promise<void> {
    const { clock, random } = this.#dependencies;
    const { signal } = this.#stopped;
    const backoff = new Backoff(RETRY_BACKOFF, random);
    while (!signal.aborted) {
      try {
        if (!this.#isViewValid) {
          const previous = await this.#load({ signal, timeoutMs });
          this.#emitChange(this.#view.changesSince(previous), true);
          this.#update();
        }
        await this.#applyEvents(backoff);
      } catch (error) {
        this.#recordFailure(error);
        if (isHistoryLost(error)) this.#needsLoad = "reloading";
        else if (hasCode(error, "result-too-large")) this.#needsLoad = "too-large";
        this.#update();
      }
      const delayMs = this.#needsLoad === "too-large" ? TOO_LARGE_RETRY_MS : backoff.next();
      await pause(clock, delayMs, [signal]);
    }
  }

  /** Applies the watch's events until it fails or the view becomes invalid. */
  async #applyEvents(backoff: Backoff): Promise<void> {
    const view = this.#view;
    view.discardFragments();
    const watch = this.#dependencies.kv.watch(this.#keys, {
      startRevision: view.revision + 1,
      progress: true,
      timeoutMs: Infinity,
      signal: this.#stopped.signal,
    });
    this.#watch = watch;
    await watch.started;
    if (this.#waiters.size > 0) watch.requestProgress();
    for await (const batch of watch) {
      if (!this.#isViewValid) return;
      const events = view.apply(batch);
      backoff.reset();
      if (events.length > 0) this.#emitChange(events, false);
      this.#update();
    }
  }

  async #monitor(): Promise<void> {
    const { clock } = this.#dependencies;
    const { signal } = this.#stopped;
    const intervalMs = this.#staleAfterMs / PROBES_PER_PERIOD;
    let nextAtMs = this.#confirmedAtMs + intervalMs;
    for (;;) {
      await pause(clock, Math.max(0, nextAtMs - clock.now()), [signal]);
      if (signal.aborted) return;
      nextAtMs = clock.now() + intervalMs;
      try {
        await this.#probe({ signal, timeoutMs: this.#staleAfterMs });
      } catch (error) {
        this.#recordFailure(error);
      }
    }
  }

  /** Reads and returns the store's revision, and schedules a check of the view against it. */
  async #probe(call: CallOptions): Promise<number> {
    const { kv, clock } = this.#dependencies;
    const view = this.#view;
    const revisionBefore = view.revision;
    const sentAtMs = clock.now();
    const { revision, count } = await kv.range(this.#keys, { ...call, countOnly: true });
    this.#contactAtMs = Math.max(this.#contactAtMs, sentAtMs);
    if (view === this.#view) {
      // A linearizable read returns an earlier revision only if the store has lost writes.
      if (revision < revisionBefore || !this.#isViewValid) this.#requestReload();
      else if (this.#probes.push({ sentAtMs, revision, count }) > MAX_PENDING_PROBES) {
        this.#probes.shift();
      }
      // Writes outside the prefix produce no events, so only a progress mark covers them.
      if (revision > view.revision) this.#watch?.requestProgress();
    }
    this.#update();
    return revision;
  }

  #requestReload(): void {
    this.#needsLoad ??= "reloading";
    this.#probes = [];
    void this.#watch?.stop();
  }

  /** Settles the probes and waiters that the view has reached, and reports a new state. */
  #update(): void {
    const view = this.#view;
    while (this.#probes[0] && this.#probes[0].revision <= view.revision) {
      const { sentAtMs, revision, count } = this.#probes.shift()!;
      // If the view has not changed since the probe's revision, the key counts must agree. They
      // differ if it was loaded during a restore, because `importFrom` adds keys without events.
      if (view.changedAt <= revision && view.size !== count) this.#requestReload();
      else this.#confirmedAtMs = Math.max(this.#confirmedAtMs, sentAtMs);
    }
    for (const waiter of this.#waiters) if (this.#hasReached(waiter.revision)) waiter.resolve();
    this.#reportState();
  }

  #reportState(): void {
    const { clock } = this.#dependencies;
    const { state } = this;
    if (state === "stopped") this.#cancelStateTimer();
    // The timer is not reset when `sinceMs` advances. It then fires early, and sets the next one.
    else if (state === "fresh" || state === "lagging") {
      const sinceMs = state === "fresh" ? this.#confirmedAtMs : this.#contactAtMs;
      if (state !== this.#reportedState) this.#cancelStateTimer();
      const delayMs = Math.max(1, sinceMs + this.#staleAfterMs - clock.now());
      this.#stateTimer ??= clock.setTimer(delayMs, () => {
        this.#stateTimer = undefined;
        this.#reportState();
      });
    }
    if (state === this.#reportedState) return;
    if (state === "fresh") this.#error = undefined;
    this.#reportedState = state;
    this.#states.emit(state);
  }

  #cancelStateTimer(): void {
    this.#stateTimer?.cancel();
    this.#stateTimer = undefined;
  }

  #hasReached(revision: number): boolean {
    return this.#isViewValid && this.#view.revision >= revision;
  }

  async #waitFor(revision: number, timeoutMs: number, signal?: AbortSignal): Promise<void> {
    signal?.throwIfAborted();
    if (this.#hasReached(revision)) return;
    const waiter = { revision, resolve: (): void => {} };
    const reached = new Promise<void>((resolve) => (waiter.resolve = resolve));
    this.#waiters.add(waiter);
    if (this.#isViewValid) this.#watch?.requestProgress();
    else this.#requestReload();
    await pause(this.#dependencies.clock, timeoutMs, [signal, this.#stopped.signal], reached);
    this.#waiters.delete(waiter);
    if (this.#hasReached(revision)) return;
    signal?.throwIfAborted();
    this.#stopped.signal.throwIfAborted();
    const message = `the cache did not reach revision ${revision} in time; it is ${this.state} at revision ${this.revision}`;
    throw new KvError("unavailable", message, { cause: this.#error });
  }

  /** Records a failure. Stops the cache if a retry cannot help. */
  #recordFailure(error: unknown): void {
    if (this.#stopped.signal.aborted) return;
    this.#error = error;
    if (error instanceof KvError && error.code !== "stopped") return;
    if (!(error instanceof KvError)) this.#report(error);
    this.#halt();
  }

  #emitChange(changed: readonly WatchEvent<ByteString>[], isReload: boolean): void {
    if (this.#changes.size === 0) return;
    const events = changed.map(({ kind, kv, prevKv }) => ({
      kind,
      kv: toKeyValue(kv),
      prevKv: prevKv && toKeyValue(prevKv),
    }));
    this.#changes.emit({ revision: this.revision, events, isReload });
  }

  /** Wraps a listener so that its failure, thrown or rejected, affects nothing else. */
  #guard<T>(listener: (value: T) => unknown): (value: T) => void {
    validate.argument("listener", listener, is.function);
    const call = async (value: T): Promise<void> => void (await listener(value));
    return (value) => void call(value).catch((error: unknown) => this.#report(error));
  }

  #report(error: unknown): void {
    try {
      this.#onError(error);
    } catch (thrown) {
      warn(thrown);
    }
  }

  #checkKey(key: BytesLike): ByteString {
    validate.argument("key", key, BYTES_LIKE_RULE);
    const name = toByteString(key);
    if (name.startsWith(this.#prefix)) return name;
    const message = `key ${describeValue(decode(name))} does not start with the cache's prefix ${describeValue(decode(this.#prefix))}`;
    throw new KvError("invalid-option", message);
  }
}

/** Whether the revision that a load or a watch needs no longer exists in the store. */
function isHistoryLost(error: unknown): boolean {
  return hasCode(error, "compacted") || hasCode(error, "future-revision");
}

function hasCode(error: unknown, code: KvError["code"]): boolean {
  return error instanceof KvError && error.code === code;
}

function decode(bytes: ByteString): string {
  return utf8(Buffer.from(bytes, "latin1"));
}

function warn(cause: unknown): void {
  const detail = cause instanceof Error ? cause.message : describeValue(cause);
  emitWarning("QUORATE_KV_CACHE", `error in a kv cache or its listener: ${detail}`, { err: cause });
}

import { KvError, utf8, type WatchBatch, withPrefix } from "@quorate/kv";
import { Backoff, pause, type Timer } from "@quorate/runtime";
import { emitWarning } from "@quorate/runtime/internal";
import { messageOf } from "@quorate/runtime/options/internal";
import { outsideTraces } from "@quorate/runtime/tracing/internal";
import { ServiceView } from "../core/service-view.ts";
import { decodeRecord, parseKey } from "../record.ts";
import { RegistryError } from "../registry-error.ts";
import { type RegistryContext, RETRY_BACKOFF } from "../registry-store.ts";
import { Latest } from "./latest.ts";
import { protectionSettings, type WatchServiceOptions } from "./options.ts";
import { readInstances, type StoredInstances } from "./read-instances.ts";
import { isSameSnapshot, type RegistryWatch, type ServiceSnapshot } from "./snapshot.ts";

/** Interval at which the view is compared with a full read of the service. */
const RESYNC_INTERVAL_MS = 60_000;

/**
 * Reads a service and then watches it from the revision of that read, so no change is missed. After
 * an error it marks the last snapshot as stale and starts again with a new read.
 */
export class ServiceWatch implements RegistryWatch<ServiceSnapshot> {
  readonly #service: string;
  readonly #options: WatchServiceOptions;
  readonly #context: RegistryContext;
  readonly #keyPrefix: string;
  readonly #view: ServiceView;
  readonly #latest = new Latest<ServiceSnapshot>();
  readonly #stopped = new AbortController();
  #published: ServiceSnapshot | undefined;
  /** The view includes every change up to this revision. 0 before the first read. */
  #revision = 0;
  /** The revision of the last change that was applied to the view. */
  #lastChangeRevision = 0;
  /** The result of a periodic read, held until the view reaches its revision. */
  #pendingResync: StoredInstances | undefined;
  #isStale = false;
  #hasSeenMalformed = false;
  #timer: Timer | undefined;
  #running: Promise<void> | undefined;

  constructor(service: string, options: WatchServiceOptions, context: RegistryContext) {
    const { protection, signal } = options;
    this.#service = service;
    this.#options = options;
    this.#context = context;
    this.#keyPrefix = `${context.prefix}${service}/`;
    this.#view = new ServiceView(protectionSettings(protection));
    signal?.addEventListener("abort", this.#abort, { once: true });
    if (signal?.aborted) this.#abort();
  }

  get isStale(): boolean {
    return this.#isStale;
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  next(): Promise<IteratorResult<ServiceSnapshot>> {
    this.#running ??= outsideTraces(() => this.#run());
    return this.#latest.next();
  }

  async return(): Promise<IteratorResult<ServiceSnapshot>> {
    await this.stop();
    return { done: true, value: undefined };
  }

  async stop(): Promise<void> {
    this.#abort();
    await this.#running;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  readonly #abort = (): void => {
    this.#timer?.cancel();
    this.#options.signal?.removeEventListener("abort", this.#abort);
    this.#context.meter.watches.delete(this);
    this.#stopped.abort();
    this.#latest.end();
  };

  #fail(error: unknown): void {
    this.#latest.fail(error);
    this.#abort();
  }

  async #run(): Promise<void> {
    const { clock, random } = this.#context;
    const { signal } = this.#stopped;
    const backoff = new Backoff(RETRY_BACKOFF, random);
    if (!signal.aborted) this.#context.meter.watches.add(this);
    while (!signal.aborted) {
      try {
        await this.#load();
        backoff.reset();
        await this.#watch();
      } catch (cause) {
        const code = cause instanceof KvError ? cause.code : undefined;
        // After a compaction, or if the store was replaced, a new read is all that is needed.
        if (signal.aborted || code === "compacted") continue;
        if (code === "stopped") {
          this.#fail(new RegistryError("stopped", "the store's client was stopped", { cause }));
          return;
        }
        this.#report(cause as Error, this.#isStale);
        this.#isStale = true;
        if (this.#published) this.#publish();
        await pause(clock, backoff.next(), [signal]);
      }
    }
  }

  async #load(): Promise<void> {
    const { store, prefix, clock } = this.#context;
    const stored = await readInstances(store, prefix, this.#keyPrefix, this.#stopped.signal);
    for (const key of stored.malformedKeys) this.#reportMalformed(key);
    this.#view.reset(stored.instances, clock.now());
    this.#revision = stored.revision;
    this.#lastChangeRevision = stored.revision;
    this.#pendingResync = undefined;
    this.#isStale = false;
    this.#publish();
  }

  async #watch(): Promise<void> {
    const { store } = this.#context;
    const startRevision = this.#revision + 1;
    const options = { startRevision, signal: this.#stopped.signal, progress: true };
    const finished = new AbortController();
    const resyncing = this.#resyncPeriodically(finished.signal);
    try {
      for await (const batch of store.watch(withPrefix(this.#keyPrefix), options)) {
        const [first] = batch.events;
        this.#applyResync(first ? first.kv.modRevision - 1 : batch.revision);
        this.#applyEvents(batch);
        if (batch.isFragment) continue;
        this.#revision = batch.revision;
        if (first) this.#publish();
      }
    } finally {
      finished.abort();
      await resyncing;
    }
  }

  /**
   * A store that is restored from copied data directories keeps its identity, and may pass the
   * watch's revision before the watch reconnects. Only its contents then reveal the restore.
   */
  async #resyncPeriodically(signal: AbortSignal): Promise<void> {
    const { store, prefix, clock } = this.#context;
    for (;;) {
      await pause(clock, RESYNC_INTERVAL_MS, [signal]);
      if (signal.aborted) return;
      try {
        this.#pendingResync = await readInstances(store, prefix, this.#keyPrefix, signal);
        this.#applyResync(this.#revision);
      } catch {
        // If the store is unreachable, the watch fails too and reports it.
      }
    }
  }

  /**
   * Replaces the view with the pending read, once the watch has caught up with that read. The view
   * must include every change up to `revision`.
   */
  #applyResync(revision: number): void {
    const stored = this.#pendingResync;
    if (!stored || stored.revision > revision) return;
    this.#pendingResync = undefined;
    // The view has changed since the read, so wait for the next one.
    if (this.#lastChangeRevision > stored.revision) return;
    this.#view.reset(stored.instances, this.#context.clock.now());
    this.#publish();
  }

  #applyEvents({ events }: WatchBatch): void {
    const { prefix, clock } = this.#context;
    for (const { kind, kv } of events) {
      this.#lastChangeRevision = kv.modRevision;
      const name = parseKey(prefix, kv.key);
      const record = name && kind === "put" ? decodeRecord(name, kv.value) : undefined;
      if (kind === "put" && !record) this.#reportMalformed(kv.key);
      if (!name) continue;
      // An invalid value counts as a deletion, which is also how a full read treats it.
      if (!record) this.#view.expire(name.id, clock.now());
      else if (record.leaving) this.#view.leave(name.id);
      else this.#view.put(record.instance);
    }
  }

  #reportMalformed(key: Uint8Array): void {
    const message = `ignoring the key ${JSON.stringify(utf8(key))}, which is not a valid instance`;
    this.#report(new RegistryError("malformed-record", message), this.#hasSeenMalformed);
    this.#hasSeenMalformed = true;
  }

  /** @param isRepeat Suppresses the warning that replaces a missing `onError`. */
  #report(error: Error, isRepeat: boolean): void {
    if (this.#stopped.signal.aborted) return;
    if (!this.#options.onError && !isRepeat) {
      const message = `the watch of the service ${this.#service} continues after an error: ${messageOf(error)}`;
      emitWarning("QUORATE_REGISTRY_WATCH", message, { service: this.#service, err: error });
    }
    try {
      this.#options.onError?.(error);
    } catch (thrown) {
      this.#fail(thrown);
    }
  }

  /** Passes a snapshot to the reader if it has changed, and sets a timer for the next expiry. */
  #publish(): void {
    if (this.#stopped.signal.aborted) return;
    const { clock } = this.#context;
    const nowMs = clock.now();
    const snapshot: ServiceSnapshot = {
      service: this.#service,
      revision: this.#revision,
      instances: this.#view.instances(nowMs),
      isProtected: this.#view.isProtected,
      isStale: this.#isStale,
    };
    this.#timer?.cancel();
    const nextMs = this.#view.nextChangeMs(nowMs);
    if (nextMs !== undefined) {
      this.#timer = clock.setTimer(Math.max(1, nextMs - nowMs), () => this.#publish());
    }
    if (this.#published && isSameSnapshot(this.#published, snapshot)) return;
    this.#published = snapshot;
    this.#latest.set(snapshot);
  }
}

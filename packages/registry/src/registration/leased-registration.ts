import { KvError, type KvLease } from "@quorate/kv";
import { Backoff, withTimeout, pause } from "@quorate/runtime";
import { emitFailure, emitWarning, Listeners } from "@quorate/runtime/internal";
import { is, messageOf } from "@quorate/runtime/options/internal";
import { outsideTraces } from "@quorate/runtime/tracing/internal";
import { HEALTH, type Health, INSTANCE_RULES, type ServiceInstance } from "../instance.ts";
import { checkRecordSize, encodeRecord, formatKey } from "../record.ts";
import { RegistryError, validate } from "../registry-error.ts";
import { type RegistryContext, RETRY_BACKOFF } from "../registry-store.ts";
import { InstanceHealth } from "./instance-health.ts";
import { InstanceKey } from "./instance-key.ts";
import type { RegisterSettings } from "./options.ts";
import type {
  InstanceChanges,
  Registration,
  RegistrationListener,
  RegistrationState,
} from "./registration.ts";

/** Codes of store errors that a retry cannot fix. */
const PERMANENT_CODES: ReadonlySet<string> = new Set([
  "stopped",
  "invalid-option",
  "lease-ttl-too-large",
]);

/**
 * Keeps an instance registered. One loop reconciles the store with the instance's current fields
 * and health. It runs after every change, when the lease is lost, and at least once per TTL.
 */
export class LeasedRegistration implements Registration {
  readonly #context: RegistryContext;
  readonly #ttlSeconds: number;
  readonly #key: InstanceKey;
  readonly #health: InstanceHealth;
  readonly #stopping = new AbortController();
  readonly #listeners = new Listeners<Parameters<RegistrationListener>>();
  #instance: ServiceInstance;
  /** The latest lease. Undefined only if the store is known to hold no record of this process. */
  #lease: KvLease | undefined;
  /** The record that is known to be in the store under `#lease`. */
  #written: string | undefined;
  #state: RegistrationState = "registering";
  #cause: Error | undefined;
  #running: Promise<void> | undefined;
  /** Called at each change of state, while `start` is waiting. */
  #onStarted: (() => void) | undefined;
  /** Makes the loop reconcile again without waiting for the TTL. It does not shorten a backoff. */
  #wake: () => void = () => {};
  #deregistered: Promise<"deregistered" | "expiring"> | undefined;

  /** @throws {RegistryError} `invalid-option`. */
  constructor(instance: ServiceInstance, settings: RegisterSettings, context: RegistryContext) {
    const { store, prefix, clock, random } = context;
    this.#context = context;
    this.#ttlSeconds = settings.ttlSeconds;
    this.#health = new InstanceHealth(settings, clock, random, () => this.#wake());
    this.#instance = this.#validatedCopy("register", instance);
    this.#key = new InstanceKey(store, formatKey(prefix, instance));
  }

  get state(): RegistrationState {
    return this.#state;
  }

  get cause(): Error | undefined {
    return this.#cause;
  }

  get instance(): ServiceInstance {
    return this.#instance;
  }

  get health(): Health {
    return this.#health.health;
  }

  /** Resolves once the instance is registered or withdrawn. On abort, deregisters and rejects. */
  async start(signal: AbortSignal | undefined): Promise<void> {
    signal?.throwIfAborted();
    let settle = (): void => {};
    const settled = new Promise<void>((resolve) => (settle = resolve));
    this.#onStarted = settle;
    signal?.addEventListener("abort", settle, { once: true });
    this.#context.meter.registrations.add(this);
    this.#running = outsideTraces(() => this.#health.start().then(() => this.#run()));
    await settled;
    signal?.removeEventListener("abort", settle);
    this.#onStarted = undefined;
    if (this.#state !== "registering") {
      if (this.#cause) throw this.#cause;
    } else if (signal?.aborted) {
      await this.deregister();
      throw signal.reason;
    }
  }

  onState(listener: RegistrationListener): () => void {
    validate.argument("listener", listener, is.function);
    return this.#listeners.add(listener);
  }

  report(health: Health, note = ""): void {
    validate.argument("health", health, HEALTH);
    validate.argument("note", note, is.string);
    this.#health.report(health, note);
  }

  update(changes: InstanceChanges): void {
    validate.argument("changes", changes, is.object());
    const { service, id } = this.#instance;
    const updated = { ...this.#instance, ...changes, service, id } as ServiceInstance;
    this.#instance = this.#validatedCopy("update", updated);
    this.#wake();
  }

  deregister(): Promise<"deregistered" | "expiring"> {
    this.#deregistered ??= this.#deregister();
    return this.#deregistered;
  }

  async stop(): Promise<void> {
    await this.deregister();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  async #run(): Promise<void> {
    const { clock, random } = this.#context;
    const { signal } = this.#stopping;
    const backoff = new Backoff(RETRY_BACKOFF, random);
    while (!signal.aborted) {
      const changed = new Promise<void>((resolve) => (this.#wake = resolve));
      try {
        await this.#reconcile();
        backoff.reset();
        await pause(clock, this.#ttlSeconds * 1_000, [signal], changed);
      } catch (error) {
        if (signal.aborted) return;
        if (isPermanent(error)) return this.#endWith(error);
        this.#setState("registering", error as Error);
        await pause(clock, backoff.next(), [signal]);
      }
    }
  }

  /** Makes the store match the instance. Rejects if that failed or its outcome is unknown. */
  async #reconcile(): Promise<void> {
    if (this.#health.isCriticalTooLong) {
      await this.#removeRecord();
      return this.#setState("withdrawn", undefined);
    }
    const { signal } = this.#stopping;
    const lease = await this.#validLease();
    const record = this.#encode(this.#instance);
    // A store that was restored from a backup may have the lease but an older record.
    if (record !== this.#written || (await this.#key.differsFrom(record, lease.id, signal))) {
      this.#written = undefined;
      await this.#key.write(record, lease.id, signal);
      this.#written = record;
    }
    // The lease may have expired while a slow store handled these requests.
    lease.lost.throwIfAborted();
    this.#setState("registered", undefined);
  }

  async #validLease(): Promise<KvLease> {
    if (this.#lease && !this.#lease.lost.aborted) return this.#lease;
    this.#written = undefined;
    if (this.#lease) this.#setState("registering", this.#lease.lost.reason as Error);
    const options = { ttlSeconds: this.#ttlSeconds, signal: this.#stopping.signal };
    const lease = await this.#context.store.grantLease(options);
    lease.lost.addEventListener("abort", () => this.#wake(), { once: true });
    if (this.#lease) this.#context.meter.replacedLeases++;
    this.#lease = lease;
    return lease;
  }

  /**
   * Marks the record as leaving, so watches do not count it as expired, and then revokes the lease.
   * The lease is revoked even if the first step fails, because that also stops its renewals.
   */
  async #removeRecord(): Promise<void> {
    const lease = this.#lease;
    if (!lease || lease.lost.aborted) return;
    const leaving = this.#encode(this.#instance, true);
    await this.#tryWithinTtl((signal) => this.#key.writeIfOwn(leaving, lease.id, signal));
    const outcome = await this.#tryWithinTtl((signal) => lease.revoke({ signal }));
    if (outcome?.kind === "committed") this.#lease = undefined;
  }

  /** Returns undefined if `call` fails or takes longer than the lease would take to expire. */
  #tryWithinTtl<T>(call: (signal: AbortSignal) => Promise<T>): Promise<T | undefined> {
    const timeoutMs = this.#ttlSeconds * 1_000;
    return withTimeout(this.#context.clock, timeoutMs, new AbortController(), call).catch(
      () => undefined,
    );
  }

  async #deregister(): Promise<"deregistered" | "expiring"> {
    this.#stopping.abort(new RegistryError("stopped", "the instance was deregistered"));
    this.#health.stop();
    await this.#running;
    if (this.#state === "superseded") return "deregistered";
    await this.#removeRecord();
    this.#setState("ended", undefined);
    return this.#lease ? "expiring" : "deregistered";
  }

  #endWith(error: Error): void {
    this.#health.stop();
    // A successor's record has its own lease, so revoking this one does not delete it.
    void this.#tryWithinTtl(async (signal) => this.#lease?.revoke({ signal }));
    this.#setState(error instanceof RegistryError ? "superseded" : "ended", error);
  }

  /** Copies the instance, so that the caller cannot change it without validation. */
  #validatedCopy(owner: string, instance: ServiceInstance): ServiceInstance {
    const { metadata } = validate.options(owner, instance, INSTANCE_RULES);
    checkRecordSize(this.#encode(instance));
    return { ...instance, ...(metadata && { metadata: { ...metadata } }) };
  }

  #encode(instance: ServiceInstance, leaving = false): string {
    const { health, reports: checks } = this.#health;
    return encodeRecord({ instance: { ...instance, health, checks }, leaving });
  }

  #setState(state: RegistrationState, cause: Error | undefined): void {
    const hasChanged = state !== this.#state;
    if (cause && (hasChanged || !this.#cause)) this.#warn(state, cause);
    this.#state = state;
    this.#cause = cause;
    if (state === "ended" || state === "superseded") this.#context.meter.registrations.delete(this);
    if (hasChanged) this.#onStarted?.();
    try {
      if (hasChanged) this.#listeners.emit(state, cause);
    } catch (error) {
      const message = `a listener of Registration.onState failed: ${messageOf(error)}`;
      emitWarning("QUORATE_LISTENER_ERROR", message, { ...this.#logFields, err: error });
    }
  }

  /** Reports a failure that neither a listener nor the caller of `register` receives. */
  #warn(state: RegistrationState, cause: Error): void {
    const isFinal = state !== "registering";
    const isShutdown = cause instanceof KvError && cause.code === "stopped";
    if (isShutdown || this.#listeners.size > 0 || (isFinal && this.#onStarted)) return;
    const fields = { ...this.#logFields, err: cause };
    const subject = `instance ${fields.instance} of the service ${fields.service}`;
    const problem = isFinal
      ? "is no longer registered by this process"
      : "may not be registered; retrying";
    const emit = isFinal ? emitFailure : emitWarning;
    emit("QUORATE_REGISTRATION", `${subject} ${problem}: ${messageOf(cause)}`, fields);
  }

  get #logFields(): { readonly service: string; readonly instance: string } {
    return { service: this.#instance.service, instance: this.#instance.id };
  }
}

function isPermanent(error: unknown): error is Error {
  return (
    (error instanceof KvError && PERMANENT_CODES.has(error.code)) ||
    (error instanceof RegistryError && error.code === "superseded")
  );
}

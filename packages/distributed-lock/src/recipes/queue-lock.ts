import { is, type OptionRules } from "@quorate/runtime/options/internal";
import type { AcquireOptions, WaitOptions } from "../acquire/acquire-options.ts";
import type { Acquirer } from "../acquire/acquirer.ts";
import type { LockRequest } from "../acquire/acquisition.ts";
import type { HeldLock } from "../acquire/held-lock.ts";
import type { Hold } from "../acquire/hold.ts";
import { type LockKind, traceHold } from "../acquire/lock-operations.ts";
import type { LongWaitAdvice } from "../acquire/long-waits.ts";
import { sharedSignal } from "../cancellation.ts";
import { countHolders } from "../core/admission.ts";
import { AcquireTimeout, LockError } from "../lock-error.ts";
import { ACQUIRE_RULES, checkMetadata, SIGNAL_RULES, validate, WAIT_RULES } from "../options.ts";
import { requestStore } from "../request.ts";
import type { Contender, Role, StoreCall } from "../store/coordination-store.ts";
import type { ForceOptions, ListOptions, Lock, LockContender } from "./lock.ts";

const MAX_LISTED = 1_000;
/** Each request has its own timeout, which must not pass while it waits behind the others. */
const MAX_CONCURRENT_REVOCATIONS = 100;

const FORCE_RULES: OptionRules<ForceOptions> = {
  ...SIGNAL_RULES,
  // Without a token, every holder is revoked.
  token: { expected: "a bigint", accepts: (value) => typeof value === "bigint" },
};

/** A mutex, or one side of a read-write lock. `QueueSemaphore` overrides the protected members. */
export class QueueLock implements Lock {
  readonly name: string;
  /** The handle that the latest `acquire` or `run` received. */
  latest: HeldLock | undefined;
  protected readonly kind: LockKind;
  protected readonly defaultMetadata: string;
  protected readonly tryRules: OptionRules<AcquireOptions> = ACQUIRE_RULES;
  protected readonly waitRules: OptionRules<WaitOptions> = WAIT_RULES;
  readonly #acquirer: Acquirer;
  readonly #role: Role;
  /**
   * The advice in the warning about a long wait. Without it there is no warning, which suits
   * callers that normally wait for long, such as the candidates in an election.
   */
  readonly #advice: LongWaitAdvice | undefined;

  constructor(acquirer: Acquirer, name: string, kind: LockKind, advice?: LongWaitAdvice) {
    this.name = name;
    this.#acquirer = acquirer;
    this.defaultMetadata = acquirer.defaultMetadata;
    this.kind = kind;
    this.#role = kind === "read" || kind === "barrier" ? "shared" : "exclusive";
    this.#advice = advice;
  }

  async acquire(options?: WaitOptions): Promise<HeldLock> {
    const hold = this.#orTimeout(await this.#wait("acquire", options));
    hold.abortsAtDisposal = this.kind === "election";
    traceHold(this.kind, hold);
    return hold.handle;
  }

  async tryAcquire(given?: AcquireOptions): Promise<HeldLock | null> {
    const options = given === undefined ? {} : validate.options("tryAcquire", given, this.tryRules);
    const hold = await this.#acquirer.acquire(this.toRequest(options, 0), options, undefined);
    if (hold) traceHold(this.kind, hold);
    return hold?.handle ?? null;
  }

  async run<R>(body: (held: HeldLock) => Promise<R> | R, options?: WaitOptions): Promise<R> {
    validate.argument("body", body, is.function);
    return this.#acquirer.runs.run(
      this.kind,
      async () => {
        const hold = this.#orTimeout(await this.#wait("run", options));
        return { holds: [hold], held: hold.handle };
      },
      body,
    );
  }

  async list(options?: ListOptions): Promise<readonly LockContender[]> {
    const { signal } = validate.options("list", options, SIGNAL_RULES);
    const contenders = await this.#contenders(MAX_LISTED, signal);
    const holders = this.countHolders(contenders);
    return contenders.map((contender, index) => this.describe(contender, index < holders));
  }

  async forceRelease(options?: ForceOptions): Promise<readonly LockContender[]> {
    const { token, signal } = validate.options("forceRelease", options, FORCE_RULES);
    if (token === undefined && options && "token" in options) {
      const message = "forceRelease: token is undefined; omit the option to revoke all holders";
      throw new LockError("invalid-option", message);
    }
    const { store } = this.#acquirer.env;
    const holders = await this.#holders(signal);
    const revoked = holders.filter((holder) => token === undefined || holder.token === token);
    const revoke = (holder: Contender): Promise<void> =>
      this.#send(signal, (call) => store.leave(holder, holder.token, call));
    for (let at = 0; at < revoked.length; at += MAX_CONCURRENT_REVOCATIONS) {
      await Promise.all(revoked.slice(at, at + MAX_CONCURRENT_REVOCATIONS).map(revoke));
    }
    return revoked.map((holder) => this.describe(holder, true));
  }

  protected toRequest(
    { metadata = this.defaultMetadata }: AcquireOptions,
    waitMs: number,
  ): LockRequest {
    if (metadata !== "") checkMetadata(metadata, 0);
    return {
      kind: this.kind,
      queue: this.name,
      role: this.#role,
      totalPermits: 1,
      metadata,
      waitMs,
    };
  }

  protected countHolders(contenders: readonly Contender[]): number {
    return countHolders(contenders);
  }

  protected describe(contender: Contender, holds: boolean): LockContender {
    const { token, ref, sessionId, role, metadata } = contender;
    return { token, ref, sessionId, role, metadata, holds };
  }

  #wait(method: string, given: WaitOptions | undefined): Promise<Hold | undefined> {
    const options = given === undefined ? {} : validate.options(method, given, this.waitRules);
    const wanted = this.toRequest(options, options.waitMs ?? Infinity);
    const advice = options.waitMs === undefined ? this.#advice : undefined;
    return this.#acquirer.acquire(wanted, options, advice);
  }

  /**
   * The acquirer returns undefined only if `waitMs` is 0, because a longer wait rejects by itself.
   * This also records the handle, which an election reads for its metrics.
   */
  #orTimeout(hold: Hold | undefined): Hold {
    if (!hold) throw new AcquireTimeout(`lock "${this.name}" is not free, and waitMs is 0`);
    this.latest = hold.handle;
    return hold;
  }

  /** Returns all holders, from one read of the queue. A read lock can have any number. */
  async #holders(signal: AbortSignal | undefined): Promise<readonly Contender[]> {
    for (let limit = MAX_LISTED; ; limit *= 2) {
      const contenders = await this.#contenders(limit, signal);
      const count = this.countHolders(contenders);
      if (count < limit) return contenders.slice(0, count);
    }
  }

  #contenders(limit: number, signal: AbortSignal | undefined): Promise<readonly Contender[]> {
    const { store } = this.#acquirer.env;
    return this.#send(signal, (call) => store.contenders(this.name, limit, call));
  }

  #send<T>(signal: AbortSignal | undefined, send: (call: StoreCall) => Promise<T>): Promise<T> {
    return requestStore(this.#acquirer.env, signal && sharedSignal(signal), send);
  }
}

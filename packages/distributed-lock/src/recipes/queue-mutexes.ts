import { describeValue, is, type Rule } from "@quorate/runtime/options/internal";
import type { AcquireOptions, WaitOptions } from "../acquire/acquire-options.ts";
import type { Acquirer } from "../acquire/acquirer.ts";
import type { HeldLock } from "../acquire/held-lock.ts";
import { Hold } from "../acquire/hold.ts";
import { traceHold } from "../acquire/lock-operations.ts";
import { DEADLOCK_ADVICE } from "../acquire/long-waits.ts";
import { AcquireTimeout, LockError } from "../lock-error.ts";
import { ACQUIRE_RULES, checkedName, checkMetadata, validate, WAIT_RULES } from "../options.ts";
import type { HeldMutexes, Mutexes } from "./mutexes.ts";

/** Each name can cost one round trip, during which the earlier names are held. */
const MAX_NAMES = 1_000;

const NAMES: Rule = {
  expected: `an array of 1 to ${MAX_NAMES} names`,
  accepts: (value) => Array.isArray(value) && value.length > 0 && value.length <= MAX_NAMES,
};

/** One contender in the queue of each name. */
export class QueueMutexes implements Mutexes {
  readonly names: readonly string[];
  readonly #acquirer: Acquirer;

  constructor(acquirer: Acquirer, names: readonly string[]) {
    validate.argument("the lock names", names, NAMES);
    // To avoid deadlock, all processes lock in one order: by code units, regardless of the locale.
    this.names = Object.freeze(Array.from(new Set(names), checkedName).toSorted());
    this.#acquirer = acquirer;
  }

  async acquire(options?: WaitOptions): Promise<HeldMutexes> {
    const holds = await this.#wait("acquire", options);
    traceHold("mutexes", holds);
    return new Handles(this.names, holds);
  }

  async tryAcquire(given?: AcquireOptions): Promise<HeldMutexes | null> {
    const options = validate.options("tryAcquire", given, ACQUIRE_RULES);
    const holds = await this.#acquire({ ...options, waitMs: 0 });
    if (holds) traceHold("mutexes", holds);
    return holds ? new Handles(this.names, holds) : null;
  }

  async run<R>(body: (held: HeldMutexes) => Promise<R> | R, options?: WaitOptions): Promise<R> {
    validate.argument("body", body, is.function);
    return this.#acquirer.runs.run(
      "mutexes",
      async () => {
        const holds = await this.#wait("run", options);
        return { holds, held: new Handles(this.names, holds) };
      },
      body,
    );
  }

  async #wait(method: string, given: WaitOptions | undefined): Promise<readonly Hold[]> {
    const holds = await this.#acquire(validate.options(method, given, WAIT_RULES));
    if (holds) return holds;
    const names = describeValue(this.names.join(", "));
    throw new AcquireTimeout(`one of the locks ${names} is not free, and waitMs is 0`);
  }

  #acquire(options: WaitOptions): Promise<readonly Hold[] | undefined> {
    const { metadata = this.#acquirer.defaultMetadata, waitMs = Infinity } = options;
    checkMetadata(metadata, 0);
    const each = { kind: "mutexes", role: "exclusive", totalPermits: 1, metadata, waitMs } as const;
    const wanted = this.names.map((queue) => ({ queue, ...each }));
    const advice = options.waitMs === undefined ? DEADLOCK_ADVICE : undefined;
    return this.#acquirer.acquireAll(wanted, options, advice);
  }
}

/** The handles of all names. Every `HeldMutexes` of this package is one. */
export class Handles implements HeldMutexes {
  readonly names: readonly string[];
  readonly #holds: readonly Hold[];
  readonly #handles: readonly HeldLock[];
  /** Created on first use, because most holders never read `signal`. */
  #controller: AbortController | undefined;
  #firstEnded: Hold | undefined;

  constructor(names: readonly string[], holds: readonly Hold[]) {
    this.names = names;
    this.#handles = holds.map(({ handle }) => handle);
    this.#holds = holds;
    for (const hold of holds) {
      hold.onEnded(() => {
        this.#firstEnded ??= hold;
        this.#forwardAbort();
      });
    }
  }

  /** Returns the handle of each name, so that the simulator can check them separately. */
  static of(held: HeldMutexes): readonly HeldLock[] {
    return (held as Handles).#handles;
  }

  get signal(): AbortSignal {
    this.#controller ??= new AbortController();
    this.#forwardAbort();
    return this.#controller.signal;
  }

  get validUntil(): number {
    return Math.min(...this.#handles.map(({ validUntil }) => validUntil));
  }

  get isValid(): boolean {
    return this.#handles.every(({ isValid }) => isValid);
  }

  /** A property, so that a body can destructure it together with `signal`. */
  readonly tokenOf = (name: string): bigint => {
    const handle = this.#handles[this.names.indexOf(name)];
    if (handle) return handle.token;
    throw new LockError("invalid-option", `"${name}" is not one of the locked names`);
  };

  async check(): Promise<void> {
    await Promise.all(this.#handles.map((handle) => handle.check()));
  }

  release(): Promise<void> {
    return Hold.releaseAll(this.#holds, false);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return Hold.releaseAll(this.#holds, true).catch(() => {});
  }

  #forwardAbort(): void {
    if (this.#controller && this.#firstEnded?.signal.aborted)
      this.#controller.abort(this.#firstEnded.signal.reason);
  }
}

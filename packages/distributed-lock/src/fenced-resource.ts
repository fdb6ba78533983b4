import { is, type Rule } from "@quorate/runtime/options/internal";
import { LockError } from "./lock-error.ts";
import { validate } from "./options.ts";
import type { Role } from "./store/coordination-store.ts";

/** The credentials that a lock holder sends to a resource. A `HeldLock` has these fields. */
export interface FencingCredentials {
  /** The fencing token. */
  readonly token: bigint;
  /** `shared` for a reader. @default "exclusive" */
  readonly role?: Role;
  /** The holder's unique ID, from `HeldLock.ref`. Required for a semaphore. */
  readonly ref?: string;
  /**
   * The `ref`s of the earlier holders at the time of acquisition, from `HeldLock.alongside`.
   * Required for a semaphore.
   */
  readonly alongside?: readonly string[];
}

/** The state of a `FencedResource`. Persist it in the same transaction as the protected data. */
export interface FenceState {
  /** The largest accepted token. */
  readonly largestSeen: bigint;
  /** The largest accepted token that did not belong to a reader. */
  readonly largestExclusive: bigint;
}

/** Tokens that were sent as JSON or read from a database are often numbers or strings. */
const TOKEN: Rule = {
  expected: "a fencing token (a bigint)",
  accepts: (value) =>
    typeof value === "bigint" ||
    Number.isSafeInteger(value) ||
    (typeof value === "string" && /^\d+$/.test(value)),
};
const PASS = is.object("a held lock or an object with a token");
const STATE = is.object("a FenceState");
const ROLE = is.oneOf("exclusive", "shared");
const REFS = is.arrayOf(is.string);

/**
 * The resource's side of a lock: rejects requests with an outdated fencing token. A holder that was
 * paused or partitioned, and has not noticed that it lost the lock, can then do no harm. This does
 * not depend on clocks.
 *
 * - A mutex holder, leader or writer is accepted unless a newer token has been accepted.
 * - A reader is accepted unless a newer writer has been accepted.
 * - A semaphore holder is accepted if it is the newest, or was still in the queue when the newest
 *   accepted holder acquired its permits.
 *
 * Sources: M. Kleppmann, "How to do distributed locking", 2016; the sequencers in M. Burrows, "The
 * Chubby lock service", OSDI 2006, §2.4.
 */
export class FencedResource {
  #state: FenceState;
  /**
   * The `alongside` of the newest accepted holder. It is not part of `state`, so after a restart
   * the semaphore holders older than `largestSeen` are rejected.
   */
  #alongsideNewest: ReadonlySet<string> = new Set();

  /**
   * @param state The `state` that was persisted before a restart.
   * @throws {LockError} `invalid-option`
   */
  constructor(state: FenceState = { largestSeen: 0n, largestExclusive: 0n }) {
    validate.argument("state", state, STATE);
    this.#state = {
      largestSeen: checkedToken("state.largestSeen", state.largestSeen),
      largestExclusive: checkedToken("state.largestExclusive", state.largestExclusive),
    };
  }

  get state(): FenceState {
    return this.#state;
  }

  /**
   * Returns whether the holder may use the resource. Once it is accepted, older holders that cannot
   * hold the lock together with it are rejected.
   *
   * @throws {LockError} `invalid-option`
   */
  accepts(pass: FencingCredentials): boolean {
    validate.argument("pass", pass, PASS);
    const { role = "exclusive", ref, alongside = [] } = pass;
    const token = checkedToken("token", pass.token);
    validate.argument("role", role, ROLE);
    validate.argument("alongside", alongside, REFS);
    const { largestSeen, largestExclusive } = this.#state;
    if (role === "shared") {
      if (token < largestExclusive) return false;
      this.#state = { largestSeen: token > largestSeen ? token : largestSeen, largestExclusive };
      return true;
    }
    if (token < largestSeen) return ref !== undefined && this.#alongsideNewest.has(ref);
    if (token > largestSeen) this.#alongsideNewest = new Set(alongside);
    this.#state = { largestSeen: token, largestExclusive: token };
    return true;
  }

  /**
   * Same as `accepts`, but throws instead of returning false.
   *
   * @throws {LockError} `stale-token`, `invalid-option`.
   */
  assertAccepts(pass: FencingCredentials): void {
    if (this.accepts(pass)) return;
    const { largestSeen } = this.#state;
    throw new LockError("stale-token", `token ${pass.token} is older than ${largestSeen}`);
  }
}

function checkedToken(name: string, token: bigint | number | string): bigint {
  validate.argument(name, token, TOKEN);
  return BigInt(token);
}

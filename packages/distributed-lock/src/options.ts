import {
  describeValue,
  is,
  type OptionRules,
  type Rule,
  Validator,
} from "@quorate/runtime/options/internal";
import type { AcquireOptions, WaitOptions } from "./acquire/acquire-options.ts";
import { LockError } from "./lock-error.ts";
import type { CoordinationStore } from "./store/coordination-store.ts";
import { hasMethods } from "./store/wrong-client.ts";

/** Options for `createLocks`. */
export interface LocksOptions {
  /**
   * Time for which a lock stays valid after its last renewal was sent, in ms, at least 10. This is
   * also how long other callers wait when the holder crashes. The store may grant less; see
   * `HeldLock.validUntil`.
   *
   * @default 10_000
   */
  readonly ttlMs?: number;
  /**
   * Additional time for which a lost lock stays unavailable, in ms (Chubby's lock-delay). It lets
   * the holder's last requests finish, for resources that do not check fencing tokens. It does not
   * apply after a release.
   *
   * @default 0
   */
  readonly lockDelayMs?: number;
  /**
   * Maximum difference between the rates of two machines' clocks, as a fraction from 0 to below 1.
   * A holder considers its lock lost this fraction of `ttlMs` early.
   *
   * @default 0.01
   */
  readonly maxClockDrift?: number;
  /**
   * Timeout for one store request, in ms. After it, the request is retried or the call rejects with
   * `unreachable`. Allow several round trips: if every attempt times out, no lock is ever acquired.
   *
   * @default 5_000
   */
  readonly requestTimeoutMs?: number;
  /**
   * Time that `stop` gives running `run` bodies to finish before it aborts their signals, in ms.
   * Use 0 for bodies that run until their signal aborts.
   *
   * @default 5_000
   */
  readonly drainTimeoutMs?: number;
  /**
   * Maximum number of callers that wait for locks concurrently. Further callers are rejected with
   * `overloaded`.
   *
   * @default 10_000
   */
  readonly maxWaiting?: number;
  /**
   * The `metadata` of every call that passes none, such as the name of this process.
   *
   * @default ""
   */
  readonly metadata?: string;
  /**
   * Called with the error and the lock's name each time a store request fails and will be retried,
   * during a wait or a release. A permanent failure rejects the wait instead.
   *
   * @default a process warning, at most once a minute
   */
  readonly onRetry?: ((error: LockError, name: string) => void) | undefined;
}

/** Validates this package's options and arguments. Throws `LockError` with `invalid-option`. */
export const validate: Validator = new Validator(invalidOption);

export const SESSION_RULES: OptionRules<Pick<AcquireOptions, "ttlMs" | "lockDelayMs">> = {
  ttlMs: is.number({ min: 10 }),
  lockDelayMs: is.number({ min: 0 }),
};

export const SIGNAL_RULES: OptionRules<Pick<AcquireOptions, "signal">> = {
  signal: is.abortSignal,
};

export const ACQUIRE_RULES: OptionRules<AcquireOptions> = {
  ...SESSION_RULES,
  ...SIGNAL_RULES,
  metadata: is.string,
  session: is.object("a session from openSession()"),
};

export const WAIT_RULES: OptionRules<WaitOptions> = {
  ...ACQUIRE_RULES,
  waitMs: is.number({ min: 0, max: Infinity }),
};

const LOCKS_RULES: OptionRules<LocksOptions> = {
  ...SESSION_RULES,
  maxClockDrift: {
    expected: "a number from 0 to below 1",
    accepts: (value) => typeof value === "number" && value >= 0 && value < 1,
  },
  requestTimeoutMs: is.positiveNumber,
  drainTimeoutMs: is.number({ min: 0 }),
  maxWaiting: is.integer({ min: 1 }),
  metadata: is.string,
  onRetry: is.function,
};

/** Validates the options of `createLocks` and fills in the defaults. */
export function resolveOptions(options: LocksOptions | undefined): Required<LocksOptions> {
  return {
    ttlMs: 10_000,
    lockDelayMs: 0,
    maxClockDrift: 0.01,
    requestTimeoutMs: 5_000,
    drainTimeoutMs: 5_000,
    maxWaiting: 10_000,
    metadata: "",
    onRetry: undefined,
    ...validate.options("createLocks", options, LOCKS_RULES),
  };
}

const STORE: Rule = is.object("a lock store", [
  "openSession",
  "keepAlive",
  "closeSession",
  "join",
  "standing",
  "leave",
  "contenders",
  "whenGone",
  "whenJoined",
]);

/** Throws unless `store` is a store. The usual mistake is to pass the database client itself. */
export function checkStore(store: CoordinationStore): void {
  if (STORE.accepts(store)) return;
  throw invalidOption(`createLocks takes a lock store, not ${describeNonStore(store)}`);
}

function describeNonStore(value: unknown): string {
  const has = (...methods: string[]): boolean => hasMethods(value, methods);
  if (has("evalsha") || has("evalSha")) return "a Redis client; pass createRedisStore(client)";
  if (has("unsafe") || has("query", "connect")) {
    return "a PostgreSQL client or pool; pass createPostgresStore(pool)";
  }
  if (has("then")) return "a promise; await it first";
  if (has("openSession")) return "an object that is missing a method of CoordinationStore";
  // A string is probably a URL, which may contain a password.
  const actual = typeof value === "string" ? "a string" : describeValue(value);
  return `${actual}; create one with a function such as createRedisStore or createMemoryStore`;
}

const MAX_NAME_BYTES = 255;
const MAX_METADATA_BYTES = 4_096;

/** `Cs` matches an unpaired surrogate, which has no UTF-8 encoding. */
const NAME: Rule = {
  expected: `a string of 1 to ${MAX_NAME_BYTES} bytes of UTF-8 without control characters`,
  accepts: (value) =>
    typeof value === "string" &&
    value !== "" &&
    !/[\p{Cc}\p{Cs}]/u.test(value) &&
    Buffer.byteLength(value) <= MAX_NAME_BYTES,
};

export function checkedName(name: string): string {
  validate.argument("the lock name", name, NAME);
  return name;
}

/** @param reservedBytes Length of the prefix that is stored in front of the metadata. */
export function checkMetadata(metadata: string, reservedBytes: number): void {
  const index = metadata.search(/\p{Cs}/u);
  if (index !== -1) {
    throw invalidOption(`metadata must be valid Unicode, but index ${index} is a lone surrogate`);
  }
  const bytes = Buffer.byteLength(metadata);
  const maxBytes = MAX_METADATA_BYTES - reservedBytes;
  if (bytes > maxBytes) {
    throw invalidOption(`metadata must be at most ${maxBytes} bytes of UTF-8, not ${bytes}`);
  }
}

function invalidOption(message: string): LockError {
  return new LockError("invalid-option", message);
}

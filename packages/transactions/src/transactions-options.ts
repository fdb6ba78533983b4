import { type Clock, type Random, systemClock, systemRandom } from "@quorate/runtime";
import {
  CLOCK_AND_RANDOM,
  is,
  type OptionRules,
  required,
  type Rule,
  secret,
} from "@quorate/runtime/options/internal";
import type { Decisions } from "./decisions.ts";
import type { Participants } from "./participant.ts";
import { TransactionsError, validate } from "./transactions-error.ts";

/**
 * Options of `createTransactions`. A participant is a database or service that transactions use, a
 * branch is one transaction's work in one participant, and the decision is the stored record of
 * whether the transaction commits. A prepared branch is in doubt until it learns that decision.
 */
export interface TransactionsOptions<P extends Participants> {
  /**
   * Processes with the same name recover each other's transactions, so they must have the same
   * decision store and participants. 1 to 20 letters, digits and hyphens.
   */
  readonly name: string;
  /** The decision store, such as `postgresDecisions(pool)`. */
  readonly decisions: Decisions;
  /**
   * The participants, under the names that the callback of `run` uses. A name starts with a letter
   * and has up to 30 letters, digits and hyphens.
   */
  readonly participants: P;
  /**
   * Time that a prepared branch may wait for a decision before any process aborts its transaction.
   *
   * @default 30_000
   */
  readonly overdueMs?: number | undefined;
  /**
   * Interval at which recovery polls for branches in doubt and sagas to resume.
   *
   * @default 5_000
   */
  readonly resolveEveryMs?: number | undefined;
  /**
   * Minimum time for which a decision is retained, and so for which an `id` cannot commit again.
   *
   * @default 604_800_000 (7 days)
   */
  readonly keepMs?: number | undefined;
  /**
   * Timeout for each of the coordinator's own calls, such as prepare, commit and writing the
   * decision. Also the time for which `stop` waits. Raise it for slow deferred constraints.
   *
   * @default 10_000
   */
  readonly callTimeoutMs?: number | undefined;
  /**
   * Default of the `retries` option of `run`. At most 1,000.
   *
   * @default 0
   */
  readonly retries?: number | undefined;
  /**
   * While retries remain, a transaction is treated as deadlocked when it waits this long for one
   * participant while it holds locks in a participant that is listed later. Doubles with each retry
   * and does not apply to the last, so a query that is merely slow still completes.
   *
   * @default 1_000
   */
  readonly deadlockTimeoutMs?: number | undefined;
  /**
   * Called when background work fails. The work is retried.
   *
   * @default a process warning, at most once a minute
   */
  readonly onFailure?: ((error: Error) => void) | undefined;
}

/** Replacements for time and randomness, for tests and simulations. */
export interface TransactionsDependencies {
  /** @default systemClock */
  readonly clock?: Clock;
  /** @default systemRandom */
  readonly random?: Random;
}

/** Options of `run`. */
export interface RunOptions {
  /**
   * Idempotency key: at most one run with this ID commits. 1 to 64 letters, digits, `.`, `_`, `:`
   * and `-`. `null` means no ID.
   *
   * @default a new unique ID
   */
  readonly id?: string | undefined;
  /**
   * Timeout for one execution of the callback, including the wait for connections. At most a
   * quarter of `keepMs`. A transaction that reaches it is not retried, and its outcome's `cause` is
   * a plain `Error` with the code `timeout`.
   *
   * @default 10_000
   */
  readonly timeoutMs?: number | undefined;
  /**
   * How often the callback is run again after a serialization failure, a deadlock or another
   * conflict. It must then have no effects outside the transaction. A wrapped error counts if it is
   * reachable through `cause`. Retries wait 10 ms to 1 s, with jitter. At most 1,000.
   *
   * @default the `retries` of `createTransactions`
   */
  readonly retries?: number | undefined;
}

/** The validated options, with their defaults. */
export interface Settings {
  readonly name: string;
  readonly decisions: Decisions;
  readonly participants: Participants;
  readonly overdueMs: number;
  readonly resolveEveryMs: number;
  readonly keepMs: number;
  readonly callTimeoutMs: number;
  readonly retries: number;
  readonly deadlockTimeoutMs: number;
  readonly onFailure: ((error: Error) => void) | undefined;
  readonly clock: Clock;
  readonly random: Random;
}

export const MEMBER_NAME: Rule = matching(
  /^[A-Za-z][A-Za-z0-9-]{0,29}$/,
  "a letter followed by up to 29 letters, digits and hyphens",
);
export const TRANSACTION_ID: Rule = matching(
  /^[\w.:-]{1,64}$/,
  '1 to 64 letters, digits, ".", "_", ":" and "-"',
);

const DURATION = is.number({ min: 1, max: Infinity });
const RETRIES = is.integer({ min: 0, max: 1_000 });
const PARTICIPANT_METHODS = ["check", "begin", "handle", "finish", "inDoubt"];
const PARTICIPANT = is.object("a participant such as postgres(pool)", PARTICIPANT_METHODS);

const RULES: OptionRules<TransactionsOptions<Participants>> = {
  name: required(matching(/^[A-Za-z0-9-]{1,20}$/, "1 to 20 letters, digits and hyphens")),
  decisions: required(
    secret(is.object("a decision store such as postgresDecisions(pool)", ["decide", "find"])),
  ),
  participants: required(
    secret({
      expected: "an object with a participant under each name",
      accepts: (value) => typeof value === "object" && value !== null && !Array.isArray(value),
    }),
  ),
  overdueMs: is.number({ min: 0, max: Infinity }),
  resolveEveryMs: DURATION,
  keepMs: DURATION,
  callTimeoutMs: DURATION,
  retries: RETRIES,
  deadlockTimeoutMs: DURATION,
  onFailure: is.function,
};

const RUN_RULES: OptionRules<RunOptions> = {
  // `null` is what `Headers.get` returns for a missing idempotency key.
  id: { ...TRANSACTION_ID, accepts: (value) => value === null || TRANSACTION_ID.accepts(value) },
  timeoutMs: DURATION,
  retries: RETRIES,
};

export function settingsOf(
  options: TransactionsOptions<Participants>,
  dependencies: TransactionsDependencies,
): Settings {
  const [given, injected] = validate.withDependencies(
    "createTransactions",
    options,
    RULES,
    dependencies,
    CLOCK_AND_RANDOM,
  );
  for (const [name, participant] of Object.entries(given.participants)) {
    validate.argument("a participant's name", name, MEMBER_NAME);
    validate.argument(`participants.${name}`, participant, secret(PARTICIPANT));
  }
  return {
    name: given.name,
    decisions: given.decisions,
    participants: given.participants,
    overdueMs: given.overdueMs ?? 30_000,
    resolveEveryMs: given.resolveEveryMs ?? 5_000,
    keepMs: given.keepMs ?? 7 * 24 * 3_600_000,
    callTimeoutMs: given.callTimeoutMs ?? 10_000,
    retries: given.retries ?? 0,
    deadlockTimeoutMs: given.deadlockTimeoutMs ?? 1_000,
    onFailure: given.onFailure,
    clock: injected.clock ?? systemClock,
    random: injected.random ?? systemRandom,
  };
}

export function runSettingsOf(
  options: RunOptions | undefined,
  { keepMs, retries }: Settings,
): { readonly id: string | undefined; readonly timeoutMs: number; readonly retries: number } {
  const given = validate.options("run", options, RUN_RULES);
  // An attempt must commit within `keepMs / 2`, while a recorded abort of its ID is certain to be
  // retained. The callback gets at most half of that time.
  const maxMs = keepMs / 4;
  const timeoutMs = given.timeoutMs ?? Math.min(10_000, maxMs);
  if (timeoutMs > maxMs) {
    const message = `timeoutMs must be at most keepMs / 4, which is ${maxMs}, not ${timeoutMs}`;
    throw new TransactionsError("invalid-option", message);
  }
  return { id: given.id ?? undefined, timeoutMs, retries: given.retries ?? retries };
}

/**
 * Returns a rule for text that matches `pattern`. It also accepts an integer whose digits match,
 * because IDs often come from a database.
 */
function matching(pattern: RegExp, expected: string): Rule {
  return {
    expected,
    accepts: (value) =>
      (typeof value === "string" || typeof value === "bigint" || Number.isSafeInteger(value)) &&
      pattern.test(String(value)),
  };
}

import {
  type Clock,
  inTime,
  type Random,
  systemClock,
  systemRandom,
  timeOrderedId,
} from "@quorate/runtime";
import { Attempt, type Participants } from "./attempt.ts";
import type { Verdict } from "./core/coordinator.ts";
import { type Decisions, decisionsOf } from "./decisions.ts";
import type { Participant } from "./participant.ts";
import { type InDoubt, Resolver } from "./resolver.ts";
import { Saga, SagaSteps } from "./saga/saga.ts";
import { TransactionsError } from "./transactions-error.ts";

/** Which databases take part, and how what was left behind is ended. */
export interface TransactionsOptions<P extends Participants> {
  /**
   * Of all processes that may end each other's transactions, such as those of one service: 1 to 20 letters, digits
   * and hyphens.
   */
  readonly name: string;
  readonly decisions: Decisions;
  /** By the names under which the work uses them: letters, digits and hyphens. */
  readonly participants: P;
  /**
   * Milliseconds for which a branch may wait for a decision before any process aborts its transaction.
   *
   * @default 30_000
   */
  readonly overdueMs?: number;
  /**
   * Milliseconds between two looks for branches that were left behind.
   *
   * @default 5_000
   */
  readonly resolveEveryMs?: number;
  /**
   * Milliseconds for which it is known how a transaction ended.
   *
   * @default 604_800_000 (7 days)
   */
  readonly keepMs?: number;
  /** Told why something cannot be resolved at the moment; it is tried again. */
  readonly onFailure?: (error: Error) => void;
}

export interface TransactionsDependencies {
  /** @default systemClock */
  readonly clock?: Clock;
  /** @default systemRandom */
  readonly random?: Random;
}

export interface RunOptions {
  /**
   * Under which it is committed at most once, however often it is run: 1 to 64 letters, digits, `.`, `_`, `:`, `-`.
   *
   * @default a new one
   */
  readonly id?: string;
  /**
   * Milliseconds that the work may take.
   *
   * @default 10_000
   */
  readonly timeoutMs?: number;
}

/** What the work is given: the participants by their names. */
export type Work<P extends Participants> = {
  readonly [Name in keyof P]: P[Name] extends Participant<infer Handle> ? Handle : never;
};

/**
 * How a transaction ended.
 *
 * - `committed`: by all participants, or soon: one that cannot be reached is told when it is back.
 * - `repeated`: another run with this id has committed, and this one has changed nothing.
 * - `rejected`: this run has changed nothing, and will not.
 * - `unknown`: it may end either way; `outcome` tells how.
 */
export type Outcome<T> =
  | { readonly kind: "committed"; readonly id: string; readonly value: T }
  | { readonly kind: "repeated"; readonly id: string }
  | {
      readonly kind: "rejected" | "unknown";
      readonly id: string;
      readonly reason: string;
      readonly cause?: unknown;
    };

const NAME = /^[A-Za-z0-9-]{1,20}$/;
const PARTICIPANT = /^[A-Za-z][A-Za-z0-9-]{0,29}$/;
const ID = /^[\w.:-]{1,64}$/;
const TOKEN_CHARACTERS = 8;
const WEEK_MS = 7 * 24 * 3_600_000;
/** For which a run asks how it has ended before it says `unknown`. */
const SETTLE_MS = 10_000;

/**
 * Transactions over several databases, each of which commits or rolls back as all others do.
 *
 * @throws {TransactionsError} `invalid-option`.
 */
export function createTransactions<P extends Participants>(
  options: TransactionsOptions<P>,
  dependencies: TransactionsDependencies = {},
): Transactions<P> {
  return new Transactions(options, dependencies);
}

/** What `createTransactions` makes. */
export class Transactions<P extends Participants = Participants> implements AsyncDisposable {
  readonly #options: Required<TransactionsOptions<P>>;
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #resolver: Resolver;
  readonly #sagas = new Map<string, Saga<unknown, unknown>>();

  /** @throws {TransactionsError} `invalid-option`. */
  constructor(
    options: TransactionsOptions<P>,
    { clock = systemClock, random = systemRandom }: TransactionsDependencies = {},
  ) {
    this.#options = {
      ...{ overdueMs: 30_000, resolveEveryMs: 5_000, keepMs: WEEK_MS, onFailure: () => {} },
      ...options,
      decisions: decisionsOf(options.name, options.decisions),
    };
    this.#clock = clock;
    this.#random = random;
    const { name, participants, resolveEveryMs: everyMs } = this.#options;
    requireMatch("name", name, NAME);
    for (const each of Object.keys(participants))
      requireMatch("a participant's name", each, PARTICIPANT);
    const sagas = this.#sagas;
    this.#resolver = new Resolver({
      ...this.#options,
      prefix: this.#prefix,
      everyMs,
      clock,
      sagas,
    });
  }

  /**
   * Looks whether the servers can take part, and begins to end what was left behind, by this process or others of
   * the same name.
   *
   * @throws {TransactionsError} `unsuitable`; what a server throws that cannot be reached.
   */
  async start(): Promise<void> {
    const { participants, decisions } = this.#options;
    await Promise.all(Object.values(participants).map((participant) => participant.check()));
    await decisions.start();
    this.#resolver.start();
  }

  async stop(): Promise<void> {
    await this.#resolver.stop();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  /**
   * Does the work, and commits it everywhere or nowhere. What the work throws rolls it back, and is the outcome's
   * `cause`.
   *
   * @throws {TransactionsError} `invalid-option`.
   */
  async run<T>(
    work: (transaction: Work<P>) => Promise<T>,
    { id: given, timeoutMs = 10_000 }: RunOptions = {},
  ): Promise<Outcome<T>> {
    const { participants, decisions, keepMs } = this.#options;
    if (given !== undefined) requireMatch("id", given, ID);
    if (!(timeoutMs > 0 && timeoutMs <= keepMs / 4)) {
      throw new TransactionsError(
        "invalid-option",
        `timeoutMs must be 1 to keepMs / 4, not ${timeoutMs}`,
      );
    }
    const id = given ?? timeOrderedId();
    const attempt = new Attempt({
      ...{ id, participants, decisions, prefix: this.#prefix, clock: this.#clock },
      attempt: given === undefined ? id : `${id}~${this.#token()}`,
      settleMs: SETTLE_MS,
      expiresMs: this.#clock.now() + keepMs / 2,
    });
    const handles = Object.entries(participants).map(([name, participant]) => {
      return [name, participant.handle(attempt.use(name))];
    });
    const before = given === undefined ? undefined : await this.#before(given);
    if (before) return before;
    let value: T;
    try {
      value = await this.#inTime(timeoutMs, async () => {
        const result = await work(Object.fromEntries(handles) as Work<P>);
        await attempt.close();
        return result;
      });
    } catch (cause) {
      await attempt.abandon();
      return { kind: "rejected", id, reason: `rolled back: ${(cause as Error).message}`, cause };
    }
    const ending = await attempt.commit();
    if (ending.kind === "committed") return { kind: "committed", id, value };
    return { ...ending, id };
  }

  /**
   * How the transaction ended. One that has not ended is aborted with this call: the answer never changes.
   *
   * @throws what the place of the decisions throws while it cannot be reached.
   */
  async outcome(id: string): Promise<"committed" | "rejected"> {
    requireMatch("id", id, ID);
    const decision = await this.#options.decisions.decide([id], "abort");
    return decision === "abort" ? "rejected" : "committed";
  }

  /**
   * A saga: steps for what takes long, or cannot promise anything. All processes of the name define the same ones, so
   * that each can go on with what another has left behind.
   *
   * @param name as that of a participant
   * @param define adds the steps
   * @throws {TransactionsError} `invalid-option`.
   */
  saga<Input, Results extends object>(
    name: string,
    define: (steps: SagaSteps<Input>) => SagaSteps<Input, Results>,
  ): Saga<Input, Results> {
    requireMatch("a saga's name", name, PARTICIPANT);
    if (this.#sagas.has(name)) {
      throw new TransactionsError("invalid-option", `there is a saga ${name} already`);
    }
    const { decisions, overdueMs, onFailure } = this.#options;
    const world = { decisions, overdueMs, onFailure, clock: this.#clock, random: this.#random };
    const steps = define(new SagaSteps<Input>()) as unknown as SagaSteps<Input>;
    const saga = new Saga<Input, Results>(name, steps, world);
    this.#sagas.set(name, saga);
    return saga;
  }

  /** Branches that wait for a decision or a participant, the oldest first. @throws what a participant throws. */
  inDoubt(): Promise<readonly InDoubt[]> {
    return this.#resolver.list();
  }

  /**
   * Ends a branch by hand, whatever was decided: for one whose decision is lost for good. The others may end
   * otherwise.
   */
  async force(
    { participant, branch }: Pick<InDoubt, "participant" | "branch">,
    as: Verdict,
  ): Promise<void> {
    await this.#options.participants[participant]!.finish(branch, as);
  }

  /** How a transaction of this id ended before; undefined when it may be run. */
  async #before(id: string): Promise<Exclude<Outcome<never>, { kind: "committed" }> | undefined> {
    try {
      const decision = await this.#options.decisions.find([id]);
      if (decision === undefined) return undefined;
      if (decision !== "abort") return { kind: "repeated", id };
      return { kind: "rejected", id, reason: "a transaction of this id was aborted for good" };
    } catch (cause) {
      const reason = `it may have committed before: ${(cause as Error).message}`;
      return { kind: "unknown", id, reason, cause };
    }
  }

  get #prefix(): string {
    return `quorate/${this.#options.name}/`;
  }

  #token(): string {
    const digit = () => Math.floor(this.#random.next() * 36).toString(36);
    return Array.from({ length: TOKEN_CHARACTERS }, digit).join("");
  }

  #inTime<T>(timeoutMs: number, call: () => Promise<T>): Promise<T> {
    return inTime(this.#clock, timeoutMs, new AbortController(), call);
  }
}

function requireMatch(what: string, value: string, pattern: RegExp): void {
  if (pattern.test(value)) return;
  throw new TransactionsError(
    "invalid-option",
    `${what} must match ${pattern}, not ${JSON.stringify(value)}`,
  );
}

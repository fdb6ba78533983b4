import { setMaxListeners } from "node:events";
import type { Timer } from "@quorate/runtime";
import { type BegunBranch, Commit, type CommitOptions, type Ending } from "./commit.ts";
import { reasonOf } from "./failure-reason.ts";
import type { Branch, Participant, Participants, WithBranch } from "./participant.ts";
import { TransactionsError } from "./transactions-error.ts";

export interface AttemptOptions extends CommitOptions {
  /** The prefix of all branch names. */
  readonly prefix: string;
  readonly participants: Participants;
  readonly timeoutMs: number;
  /** Time after which a call counts as deadlocked across participants. Absent: no detection. */
  readonly deadlockTimeoutMs: number | undefined;
}

export type AttemptResult<T> =
  | Exclude<Ending, { readonly kind: "committed" }>
  | { readonly kind: "committed"; readonly value: T };

/** A branch that has been requested from its participant. */
interface Enlisted {
  readonly participantName: string;
  readonly isAction: boolean;
  readonly begun: Promise<BegunBranch>;
  callsInFlight: number;
}

/**
 * The abort reason of a finished attempt. It is shared, because an abort without a reason builds a
 * stack trace for every transaction.
 */
const FINISHED = new TransactionsError("over", "the transaction has finished");

/** One execution of a transaction's callback: it begins branches on demand, then commits them. */
export class Attempt {
  readonly #options: AttemptOptions;
  /** By key: the participant's name, followed by a dot and a number for an action. */
  readonly #branches = new Map<string, Enlisted>();
  readonly #inFlight = new Set<Promise<unknown>>();
  /** Aborted to make the branches release their connections. */
  readonly #lifetime = new AbortController();
  /** The branch that commits together with the decision. */
  #last: Branch | undefined;
  /** Stops the wait for the callback. */
  #interrupt: (error: Error) => void = () => {};
  /** Set when a handle is used after the callback has returned: part of the work is missing. */
  #lateUse: Error | undefined;
  #hasTimedOut = false;
  #actions = 0;
  /** Set once the callback and its calls have finished, or at rollback. No call starts after it. */
  #isClosed = false;
  #isCallbackRunning = true;

  constructor(options: AttemptOptions) {
    this.#options = options;
    // Every branch listens, and a transaction may have many actions.
    setMaxListeners(0, this.#lifetime.signal);
  }

  /** Never rejects: every failure is in the result. */
  async run<T>(work: (handles: Record<string, unknown>) => Promise<T>): Promise<AttemptResult<T>> {
    try {
      return await this.#run(work);
    } finally {
      this.#lifetime.abort(FINISHED);
    }
  }

  async #run<T>(work: (handles: Record<string, unknown>) => Promise<T>): Promise<AttemptResult<T>> {
    let value: T;
    let branches: readonly BegunBranch[];
    try {
      value = await this.#interruptibly(this.#complete(work));
      // Rejects if a branch could not begin and the callback has caught the error.
      branches = await Promise.all([...this.#branches.values()].map(({ begun }) => begun));
    } catch (cause) {
      const reason = `rolled back: ${reasonOf(cause)}${this.#describeWait()}`;
      await this.#rollBack();
      return { kind: "rejected", reason, cause };
    }
    const last = branches.find(({ branch }) => branch === this.#last);
    const ending = await new Commit(branches, last, () => this.#lateUse, this.#options).run();
    return ending.kind === "committed" ? { kind: "committed", value } : ending;
  }

  async #complete<T>(work: (handles: Record<string, unknown>) => Promise<T>): Promise<T> {
    let result: T;
    try {
      result = await work(this.#handles());
    } finally {
      this.#isCallbackRunning = false;
    }
    // Calls that the callback has not awaited belong to the transaction too.
    while (this.#inFlight.size > 0) await Promise.all(this.#inFlight);
    this.#isClosed = true;
    return result;
  }

  /**
   * Rejects at the timeout, or when `#interrupt` is called. It cannot use `#lifetime`, because
   * the branches need their connections to roll back.
   */
  #interruptibly<T>(work: Promise<T>): Promise<T> {
    const { clock, timeoutMs } = this.#options;
    const timer = clock.setTimer(timeoutMs, () => {
      this.#hasTimedOut = true;
      const error = new Error(`timed out after ${timeoutMs} ms`);
      this.#interrupt(Object.assign(error, { code: "timeout" }));
    });
    return new Promise<T>((resolve, reject) => {
      this.#interrupt = reject;
      work.then(resolve, reject);
    }).finally(() => timer.cancel());
  }

  #handles(): Record<string, unknown> {
    const handles: Record<string, unknown> = {};
    const isCallbackRunning = (): boolean => this.#isCallbackRunning;
    for (const [name, participant] of Object.entries(this.#options.participants)) {
      const use = Object.assign(this.#use(name, participant), { isCallbackRunning });
      handles[name] = participant.handle(use);
    }
    return handles;
  }

  #use(participantName: string, participant: Participant): WithBranch {
    return (work, isAction = false) => {
      if (this.#isClosed) return Promise.reject((this.#lateUse = this.#closedError()));
      const key = isAction ? `${participantName}.${++this.#actions}` : participantName;
      const enlisted = this.#branches.get(key) ?? {
        participantName,
        isAction,
        begun: this.#begin(participantName, participant, key),
        callsInFlight: 0,
      };
      this.#branches.set(key, enlisted);
      enlisted.callsInFlight++;
      const watch = this.#watchForDeadlock(enlisted);
      const call = enlisted.begun.then(({ branch }) => {
        if (this.#isClosed) throw this.#closedError();
        return work(branch);
      });
      const settle = (): void => {
        enlisted.callsInFlight--;
        watch?.cancel();
        this.#inFlight.delete(settled);
      };
      const settled = call.then(settle, settle);
      this.#inFlight.add(settled);
      return call;
    };
  }

  async #begin(
    participantName: string,
    participant: Participant,
    key: string,
  ): Promise<BegunBranch> {
    const { prefix, attempt, decisions } = this.#options;
    const name = `${prefix}${attempt}/${key}`;
    // The first branch that can commit with the decision does so.
    const isLast = (branch: Branch): boolean => {
      if (!this.#last && decisions.commitWith(branch)) this.#last = branch;
      return this.#last === branch;
    };
    const branch = await participant.begin(name, isLast, this.#lifetime.signal);
    isLast(branch); // The participant may not have called it.
    return { name, participantName, participant, branch };
  }

  /**
   * Detects a deadlock across participants, which no single database can see. Any such cycle has a
   * transaction that waits at one participant while it holds locks in a later one, in the order of
   * `participants`, so only that kind is aborted. An action that waits at a participant in which
   * its own transaction holds locks is aborted too.
   */
  #watchForDeadlock(waiting: Enlisted): Timer | undefined {
    const { clock, deadlockTimeoutMs, participants } = this.#options;
    if (deadlockTimeoutMs === undefined) return undefined;
    const check = (): void => {
      const names = Object.keys(participants);
      const position = (each: Enlisted): number => names.indexOf(each.participantName);
      const held = [...this.#branches.values()].find(
        (each) => each !== waiting && !each.isAction && position(each) >= position(waiting),
      );
      if (!held) return;
      const message =
        `suspected deadlock: waited ${deadlockTimeoutMs} ms for ${waiting.participantName} ` +
        `while holding locks in ${held.participantName}`;
      this.#interrupt(new TransactionsError("conflict", message));
    };
    return clock.setTimer(deadlockTimeoutMs, check);
  }

  /** Does not wait for branches with a call in flight, which may be blocked. */
  async #rollBack(): Promise<void> {
    this.#isClosed = true;
    const idle: Promise<unknown>[] = [];
    for (const { begun, callsInFlight, participantName } of this.#branches.values()) {
      const isBusy = callsInFlight > 0;
      const rollback = begun
        .then(({ branch }) =>
          this.#options.deadline(participantName, () => branch.rollback(isBusy)),
        )
        .catch(() => {}); // Closing its connection rolls the branch back. If not, recovery does.
      if (!isBusy) idle.push(rollback);
    }
    await Promise.all(idle);
  }

  /** After a timeout, names the participants that had not responded. */
  #describeWait(): string {
    if (!this.#hasTimedOut) return "";
    const busy = [...this.#branches.values()].filter(({ callsInFlight }) => callsInFlight > 0);
    const names = new Set(busy.map(({ participantName }) => participantName));
    return names.size > 0 ? ` while waiting for ${[...names].join(" and ")}` : "";
  }

  #closedError(): TransactionsError {
    const message =
      `the transaction ${this.#options.id} is over: it has timed out, ` +
      "or its callback has returned without awaiting all of its work";
    return new TransactionsError("over", message);
  }
}

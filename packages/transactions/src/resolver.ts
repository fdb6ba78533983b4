import { type Clock, pause } from "@quorate/runtime";
import type { Participants } from "./attempt.ts";
import type { Verdict } from "./core/coordinator.ts";
import type { Decisions } from "./decisions.ts";
import { OPEN_SAGAS } from "./saga/saga-journal.ts";
import type { Saga } from "./saga/saga.ts";

/** A branch that has promised to commit, and was not told how its transaction ended. */
export interface InDoubt {
  /** Of the transaction. */
  readonly id: string;
  readonly participant: string;
  /** By which the participant's server lists it. */
  readonly branch: string;
  /** Since it promised. It holds its locks for as long. */
  readonly ageMs: number;
  /** Undefined as long as nothing is decided. */
  readonly verdict?: Verdict;
  /** What it waits for, in a sentence. */
  explain(): string;
}

export interface ResolverOptions {
  readonly prefix: string;
  readonly participants: Participants;
  readonly decisions: Decisions;
  readonly overdueMs: number;
  readonly everyMs: number;
  readonly keepMs: number;
  readonly onFailure: (error: Error) => void;
  readonly clock: Clock;
  /** By their names; more may come. */
  readonly sagas: ReadonlyMap<string, Saga<unknown, unknown>>;
}

/** Ends what coordinators have left behind, of whichever process. */
export class Resolver {
  readonly #options: ResolverOptions;
  readonly #ending = new AbortController();
  #work: Promise<void> | undefined;

  constructor(options: ResolverOptions) {
    this.#options = options;
  }

  start(): void {
    this.#work ??= this.#run();
  }

  async stop(): Promise<void> {
    this.#ending.abort();
    await this.#work;
  }

  /** Branches in doubt, the oldest first. @throws what a participant throws that cannot be asked. */
  async list(): Promise<readonly InDoubt[]> {
    const names = Object.keys(this.#options.participants);
    const found = await Promise.all(names.map((name) => this.#inDoubt(name)));
    return found.flat().toSorted((one, other) => other.ageMs - one.ageMs);
  }

  async #run(): Promise<void> {
    while (!this.#ending.signal.aborted) {
      const nextMs = await this.#round();
      await pause(this.#options.clock, nextMs, [this.#ending.signal]);
    }
  }

  /**
   * A participant that is down, or a branch that cannot be ended, holds up no other. Resolves with the milliseconds
   * until the next look: when a branch is overdue, at the latest.
   */
  async #round(): Promise<number> {
    const { participants, decisions, keepMs, overdueMs, everyMs } = this.#options;
    let nextMs = everyMs;
    let areAllAsked = true;
    let oldestMs = 0;
    const failed = (error: unknown): void => {
      areAllAsked = false;
      this.#options.onFailure(error as Error);
    };
    const resolving = Object.keys(participants).map(async (name) => {
      for (const branch of await this.#inDoubt(name)) {
        const { verdict, ageMs } = branch;
        oldestMs = Math.max(oldestMs, ageMs);
        // Whoever began it may be at it.
        if (verdict === undefined && ageMs < overdueMs)
          nextMs = Math.min(nextMs, overdueMs - ageMs);
        else await this.#resolve(branch).catch(failed);
      }
    });
    await Promise.all(resolving.map((each) => each.catch(failed)));
    await this.#resume().catch(failed);
    // A decision is younger than the promises that wait for it, and a step than its saga.
    const open = await decisions.list(OPEN_SAGAS).catch((error: unknown) => (failed(error), []));
    oldestMs = Math.max(oldestMs, ...open.map(({ ageMs }) => ageMs));
    if (areAllAsked && oldestMs < keepMs) await decisions.forget("", keepMs).catch(failed);
    return nextMs;
  }

  /** They are not waited for: a step may take long. */
  async #resume(): Promise<void> {
    const { signal } = this.#ending;
    for (const saga of this.#options.sagas.values()) {
      for (const id of await saga.abandoned()) {
        // Its input is that of who began it.
        void saga.run(id, undefined, { signal }).catch(() => {});
      }
    }
  }

  async #resolve({ participant, branch, verdict }: InDoubt): Promise<void> {
    const { participants, decisions } = this.#options;
    const { attempt } = this.#partsOf(branch);
    const settled = verdict ?? verdictOf(attempt, await decisions.decide([attempt], "abort"));
    await participants[participant]!.finish(branch, settled, true);
  }

  async #inDoubt(participant: string): Promise<readonly InDoubt[]> {
    const { prefix, participants, decisions, overdueMs } = this.#options;
    const branches = await participants[participant]!.inDoubt(prefix);
    const own = branches.filter(({ name }) => this.#partsOf(name).participant === participant);
    return Promise.all(
      own.map(async ({ name: branch, ageMs }) => {
        const { id, attempt } = this.#partsOf(branch);
        const decision = await decisions.find([attempt, id]);
        const verdict = decision && verdictOf(attempt, decision);
        const seconds = Math.round(ageMs / 1_000);
        const waits = verdict
          ? `is told to ${verdict}`
          : `waits for a decision, and is rolled back after ${Math.round(overdueMs / 1_000)} s`;
        const explain = () =>
          `${participant} has promised to commit ${id} for ${seconds} s, and ${waits}`;
        return { id, participant, branch, ageMs, ...(verdict && { verdict }), explain };
      }),
    );
  }

  /** `PREFIX ID~TOKEN/PARTICIPANT`, or without a token; behind the participant may be the number of a call. */
  #partsOf(branch: string): { id: string; attempt: string; participant: string } {
    const [attempt = "", key = ""] = branch.slice(this.#options.prefix.length).split("/");
    return { id: attempt.split("~")[0]!, attempt, participant: key.split(".")[0]! };
  }
}

/** Another attempt's commit is this one's abort. */
function verdictOf(attempt: string, decision: string): Verdict {
  return decision === `commit ${attempt}` ? "commit" : "abort";
}

import type { Clock, Timer } from "@quorate/runtime";
import type { Outcome, UnknownReason } from "../outcome.ts";
import type { ReplicationStatus, WaitOptions } from "../replicated-log.ts";
import type { StateMachine } from "../state-machine.ts";
import type { Algorithm, DriverDependencies } from "./algorithm.ts";
import type { ConsensusCore } from "./consensus-core.ts";
import { DrivenLog } from "./driven-log.ts";
import { DEFAULT_TIMEOUT_MS, requireVoters, type ValidatedNodeOptions } from "./node-options.ts";
import { rejected } from "./proposals.ts";

/** Who is to vote. */
export type Change =
  | { readonly add: string }
  | { readonly remove: string }
  | { readonly voters: readonly string[] };

/** How a change that a leader took on ended. */
export interface ChangeEnd {
  readonly id: number;
  /** Where the configuration stands in the log; undefined when the leader stopped leading first. */
  readonly index: number | undefined;
}

/**
 * The names of those that a change lets vote, whoever votes now.
 *
 * @internal
 */
export function namesAfter(change: Change, now: readonly string[]): readonly string[] {
  if ("voters" in change) return change.voters;
  if ("remove" in change) return now.filter((node) => node !== change.remove);
  return now.includes(change.add) ? now : [...now, change.add];
}

/**
 * A core whose voters can change, one change at a time.
 *
 * @internal
 */
export interface ReconfigurableCore<Message, Write, Proof> extends ConsensusCore<
  Message,
  Write,
  Proof
> {
  /**
   * Undefined when this node does not lead, and `overloaded` when another change is under way. Ends in
   * `takeChangesEnded`.
   */
  reconfigure(id: number, change: Change): "begun" | "overloaded" | undefined;
  /** Gives a change up, if nothing of it is in the log yet. */
  withdrawChange(id: number): void;
  takeChangesEnded(): readonly ChangeEnd[];
}

type End = (outcome: Outcome<readonly string[]>) => void;

/**
 * A driven log whose voters can change.
 *
 * @internal
 */
export class ReconfigurableLog<
  S extends StateMachine,
  Recovered,
  Message,
  Write,
  Proof,
  Core extends ReconfigurableCore<Message, Write, Proof>,
  Status extends ReplicationStatus,
> extends DrivenLog<S, Recovered, Message, Write, Proof, Core, Status> {
  readonly #clock: Clock;
  readonly #maxVoters: number;
  /** Changes that this node was asked for, by number. */
  readonly #changes = new Map<number, End>();
  #lastId = 0;

  constructor(
    options: ValidatedNodeOptions,
    dependencies: DriverDependencies<S, Recovered, Write, Proof>,
    algorithm: Algorithm<Recovered, Core, Message, Status>,
    maxVoters: number,
  ) {
    super(options, dependencies, algorithm);
    this.#clock = dependencies.clock;
    this.#maxVoters = maxVoters;
  }

  async reconfigure(
    change: Change,
    { signal, timeoutMs = DEFAULT_TIMEOUT_MS }: WaitOptions = {},
  ): Promise<Outcome<readonly string[]>> {
    signal?.throwIfAborted();
    const id = ++this.#lastId;
    requireVoters(namesAfter(change, this.status().voters), this.#maxVoters);
    const begun = this.input((core) => ({
      result: core.reconfigure(id, change),
      leader: core.server.leader,
    }));
    if (!begun) return rejected("stopped");
    const { result, leader } = begun;
    if (result === "overloaded") return rejected("overloaded");
    if (result === undefined) return rejected("not-leader", leader);
    return this.#ended(id, timeoutMs, signal);
  }

  protected override carriedOut(core: Core): void {
    for (const { id, index } of core.takeChangesEnded()) {
      if (index === undefined) this.#give(id, { kind: "unknown", reason: "leadership-lost" });
      else this.#give(id, { kind: "committed", index, result: this.status().voters });
    }
  }

  protected override ended(): void {
    for (const id of [...this.#changes.keys()]) {
      this.#give(id, { kind: "unknown", reason: "stopped" });
    }
  }

  #ended(
    id: number,
    timeoutMs: number,
    signal: AbortSignal | undefined,
  ): Promise<Outcome<readonly string[]>> {
    return new Promise((resolve) => {
      const abort = (): void => this.#giveUp(id, "aborted");
      const timer: Timer = this.#clock.setTimer(timeoutMs, () => {
        this.#giveUp(id, "timeout");
      });
      this.#changes.set(id, (outcome) => {
        timer.cancel();
        signal?.removeEventListener("abort", abort);
        resolve(outcome);
      });
      signal?.addEventListener("abort", abort, { once: true });
    });
  }

  /** Nobody waits any more. A change that has not begun never will, and makes way for others. */
  #giveUp(id: number, reason: UnknownReason): void {
    this.input((core) => core.withdrawChange(id));
    this.#give(id, { kind: "unknown", reason });
  }

  #give(id: number, outcome: Outcome<readonly string[]>): void {
    this.#changes.get(id)?.(outcome);
    this.#changes.delete(id);
  }
}

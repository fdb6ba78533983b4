import type { Clock, Timer } from "@quorate/runtime";
import { is, type OptionRules } from "@quorate/runtime/options/internal";
import { WAIT_RULES } from "../call-arguments.ts";
import type { ChangeEnd } from "../core/ready.ts";
import type { Outcome, UnknownReason } from "../outcome.ts";
import type { WaitOptions } from "../replicated-log.ts";
import { ReplicationError, validate } from "../replication-error.ts";
import type { StateMachine } from "../state-machine.ts";
import type { Algorithm, DriverDependencies } from "./algorithm.ts";
import type { ConsensusCore } from "./consensus-core.ts";
import { DrivenLog } from "./driven-log.ts";
import type { ConsensusNode } from "./consensus-node.ts";
import type { MemberStatus } from "./member-status.ts";
import { DEFAULT_TIMEOUT_MS, requireVoters, type ValidatedNodeOptions } from "./node-options.ts";
import { rejected } from "./write/proposals.ts";

/** Maximum number of learners. The leader sends the whole log to each of them. */
export const MAX_LEARNERS = 32;

/**
 * A membership change.
 *
 * - `add`: adds a voter, or promotes a learner.
 * - `addLearner`: adds a non-voting replica. A learner receives the log and snapshots, serves
 *   linearizable reads and forwards proposals, but never votes or campaigns.
 * - `remove`: removes a voter or a learner.
 * - `voters`: replaces all voters. Learners in the list are promoted, and other learners stay.
 */
export type MembershipChange =
  | { readonly add: string }
  | { readonly addLearner: string }
  | { readonly remove: string }
  | { readonly voters: readonly string[] };

export interface ReconfigureOptions extends WaitOptions {
  /**
   * Skips the check that a quorum of the new voters is reachable. If it is not, the cluster is
   * unavailable until enough of them return.
   *
   * @default false
   */
  readonly force?: boolean;
}

/** A node of a replicated log that supports membership changes and leadership transfer. */
export interface ReconfigurableNode<
  S extends StateMachine = StateMachine,
  Status extends MemberStatus = MemberStatus,
> extends ConsensusNode<S, Status> {
  /**
   * Changes the membership. Call it on the leader. A new voter receives the log before its vote
   * counts. Once the outcome is `committed`, removed nodes can be shut down.
   *
   * The change is rejected with `overloaded` while another change is in progress, and with
   * `no-quorum` if a quorum of the new voters does not respond within an election timeout.
   * `wrong-cluster` means that a new node has another cluster's data: move that data aside, since
   * it may be the only copy. If a new voter does not catch up within `timeoutMs`, the outcome is
   * `unknown`, and a retry continues from the snapshot that it was sent.
   *
   * `addLearner` does not wait for the learner. `voters` promotes the learners that it lists, and
   * other learners stay.
   *
   * @returns An outcome whose result lists the voters after the change.
   * @throws {ReplicationError} `invalid-option` if the change is malformed, leaves no voter,
   * exceeds the limit on voters or learners, or passes a voter to `addLearner`.
   */
  reconfigure(
    change: MembershipChange,
    options?: ReconfigureOptions,
  ): Promise<Outcome<readonly string[]>>;
  /**
   * Transfers leadership to the voter `to`, by default the most up-to-date one. The transfer
   * usually takes one round trip. During it, proposals with `forward` wait for the new leader and
   * others are rejected as `overloaded`. `stop` starts a transfer automatically.
   *
   * @returns The name of the new leader, which is `to` if `to` was given.
   * @throws {ReplicationError} `unavailable` if this node is not the leader, `to` is not another
   * voter, no node took over in time, or a node other than `to` did.
   */
  transferLeadership(to?: string): Promise<string>;
  /** The storage ID that this node has recorded for `node`, which may be itself. @internal */
  storageIdOf?(node: string): number | undefined;
  /** Whether the disk has a term. Until then, a restart finds the node without data. @internal */
  hasStoredTerm?(): boolean;
  /** Whether `status` lists the members of a configuration that is not committed yet. @internal */
  hasUncommittedConfiguration?(): boolean;
  /**
   * Keeps a recovered node from stopping when it reaches another recovery of its cluster at
   * startup. Call it before `start`, and report that conflict instead.
   *
   * @internal
   */
  tolerateRivals?(): void;
  /**
   * Lets a majority of blank voters create the cluster. Call it before `start`, and only after
   * checking that no other voter has data.
   *
   * @internal
   */
  trustBlankMajority?(): void;
  /** Same as `DrivenLog.withholdsClusterId`. @internal */
  withholdsClusterId?: () => boolean;
}

/** Returns the voters after `change`. */
export function namesAfter(change: MembershipChange, voters: readonly string[]): readonly string[] {
  if ("voters" in change) return change.voters;
  if ("addLearner" in change) return voters;
  if ("remove" in change) return voters.filter((node) => node !== change.remove);
  return voters.includes(change.add) ? voters : [...voters, change.add];
}

/**
 * Returns the learners after `change`, given the voters and learners before it. No node is both.
 */
export function learnersAfter(
  change: MembershipChange,
  voters: readonly string[],
  learners: readonly string[],
): readonly string[] {
  const after = new Set(learners);
  if ("addLearner" in change) after.add(change.addLearner);
  if ("remove" in change) after.delete(change.remove);
  for (const voter of namesAfter(change, voters)) after.delete(voter);
  return [...after];
}

/** A core whose membership can change, one change at a time. */
export interface ReconfigurableCore<Message, Write, Proof> extends ConsensusCore<
  Message,
  Write,
  Proof
> {
  /**
   * Starts a change, whose result appears in `takeChangesEnded`. Returns undefined if this node is
   * not the leader, and `overloaded` if another change is in progress.
   *
   * Unless `force` is set, nothing is appended until a quorum of the new voters has responded to a
   * message sent after this call. If they do not within an election timeout, the change finishes
   * with `rejected: "no-quorum"`.
   */
  reconfigure(
    id: number,
    change: MembershipChange,
    force?: boolean,
  ): "begun" | "overloaded" | undefined;
  /** Drops a change, unless part of it is already in the log. */
  withdrawChange(id: number): void;
  takeChangesEnded(): readonly ChangeEnd[];
}

const CHANGE_RULES = {
  add: is.nonEmptyString,
  addLearner: is.nonEmptyString,
  remove: is.nonEmptyString,
  voters: is.arrayOf(is.nonEmptyString),
};

export const RECONFIGURE_RULES: OptionRules<ReconfigureOptions> = {
  ...WAIT_RULES,
  force: is.boolean,
};

/**
 * Checks the shape of a change and returns a copy that the caller cannot modify.
 *
 * @throws {ReplicationError} `invalid-option`.
 */
export function validatedChange(change: MembershipChange): MembershipChange {
  type Fields = Partial<Record<keyof typeof CHANGE_RULES, unknown>>;
  const fields = validate.options<Fields>("reconfigure", change, CHANGE_RULES);
  const keys = Object.keys(fields);
  if (keys.length !== 1) {
    throw new ReplicationError(
      "invalid-option",
      "a change must have exactly one of add, addLearner, remove and voters, " +
        `but has ${keys.join(" and ") || "none"}`,
    );
  }
  const checked = fields as MembershipChange;
  return "voters" in checked ? { voters: [...checked.voters] } : checked;
}

type Settle = (outcome: Outcome<readonly string[]>) => void;

/**
 * Adds membership changes to `DrivenLog`. The core carries out a change, and this class turns its
 * end into the caller's outcome. A change is settled once, by the first of these: the core's
 * result, the caller's timeout or signal, a new voter from another cluster, or the node's stop.
 *
 * The outcome is `rejected` only if no part of the change has reached the log. Otherwise a later
 * leader may still complete it, so any outcome but `committed` is `unknown`.
 */
export class ReconfigurableLog<
  S extends StateMachine,
  Recovered,
  Message,
  Write,
  Proof,
  Core extends ReconfigurableCore<Message, Write, Proof>,
  Status extends MemberStatus,
>
  extends DrivenLog<S, Recovered, Message, Write, Proof, Core, Status>
  implements ReconfigurableNode<S, Status>
{
  readonly #clock: Clock;
  readonly #maxVoters: number;
  /** The changes whose callers are still waiting, by ID. */
  readonly #changes = new Map<number, Settle>();
  #lastId = 0;
  /** The change that the core accepted last. It is pending only while it is in `#changes`. */
  #lastAccepted: { readonly id: number; readonly change: MembershipChange } | undefined;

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
    requested: MembershipChange,
    options?: ReconfigureOptions,
  ): Promise<Outcome<readonly string[]>> {
    const change = validatedChange(requested);
    const {
      signal,
      timeoutMs = DEFAULT_TIMEOUT_MS,
      force = false,
    } = validate.options("reconfigure", options, RECONFIGURE_RULES);
    signal?.throwIfAborted();
    this.#validateNewMembers(change);
    const id = ++this.#lastId;
    const started = this.input((core) => ({
      result: core.reconfigure(id, change, force),
      leader: core.server.leader,
    }));
    if (!started) return rejected("stopped");
    const { result, leader } = started;
    if (result === "overloaded") return rejected("overloaded");
    if (result === undefined) return rejected("not-leader", leader);
    this.#lastAccepted = { id, change };
    return this.#awaitOutcome(id, timeoutMs, signal);
  }

  #validateNewMembers(change: MembershipChange): void {
    const { role, voters, learners } = this.status();
    // Only the leader is sure to know the current members, so other nodes skip the checks that
    // depend on them, and reply `not-leader`. A complete list of voters can be checked anywhere.
    if (role !== "leader" && !("voters" in change)) return;
    requireVoters(namesAfter(change, voters), this.#maxVoters);
    if (!("addLearner" in change)) return;
    const name = change.addLearner;
    if (voters.includes(name)) {
      const message = `cannot add ${name} as a learner because it is a voter; remove it first`;
      throw new ReplicationError("invalid-option", message);
    }
    if (learnersAfter(change, voters, learners).length > MAX_LEARNERS) {
      const message = `cannot add the learner ${name}: the limit is ${MAX_LEARNERS} learners`;
      throw new ReplicationError("invalid-option", message);
    }
  }

  /** Settles the changes that the core has finished since its last output. */
  protected override carriedOut(core: Core): void {
    for (const { id, index, rejected: reason } of core.takeChangesEnded()) {
      if (reason) this.#settle(id, rejected(reason));
      else if (index === undefined)
        this.#settle(id, { kind: "unknown", reason: "leadership-lost" });
      else this.#settle(id, { kind: "committed", index, result: this.status().voters });
    }
  }

  /**
   * Rejects the pending change if it would make `peer`, a node of another cluster, a voter. A new
   * voter enters the configuration only after catching up. So if `peer` has acknowledged nothing,
   * the change is not in the log yet, and can be withdrawn.
   */
  protected override foundForeign(peer: string): void {
    if (!this.#lastAccepted || !this.#changes.has(this.#lastAccepted.id)) return;
    const { id, change } = this.#lastAccepted;
    const { voters, followers } = this.status();
    const isNewVoter = !voters.includes(peer) && namesAfter(change, voters).includes(peer);
    if (!isNewVoter || followers?.[peer]?.matchIndex !== 0) return;
    this.input((core) => core.withdrawChange(id));
    this.#settle(id, rejected("wrong-cluster"));
  }

  protected override ended(): void {
    for (const id of Array.from(this.#changes.keys())) {
      this.#settle(id, { kind: "unknown", reason: "stopped" });
    }
  }

  #awaitOutcome(
    id: number,
    timeoutMs: number,
    signal: AbortSignal | undefined,
  ): Promise<Outcome<readonly string[]>> {
    return new Promise((resolve) => {
      const abort = (): void => this.#withdraw(id, "aborted");
      const timer: Timer = this.#clock.setTimer(timeoutMs, () => {
        this.#withdraw(id, "timeout");
      });
      this.#changes.set(id, (outcome) => {
        timer.cancel();
        signal?.removeEventListener("abort", abort);
        resolve(outcome);
      });
      signal?.addEventListener("abort", abort, { once: true });
    });
  }

  /**
   * Called when the caller stops waiting. The core drops the change unless part of it is in the
   * log, so that others can run. It does not report which was the case, so the outcome is
   * `unknown`.
   */
  #withdraw(id: number, reason: UnknownReason): void {
    this.input((core) => core.withdrawChange(id));
    this.#settle(id, { kind: "unknown", reason });
  }

  #settle(id: number, outcome: Outcome<readonly string[]>): void {
    // The core may now stop tracking the new voters. Their progress is recorded first, so that the
    // log retains the entries that they need if the change is retried.
    this.recordNewcomers();
    this.#changes.get(id)?.(outcome);
    this.#changes.delete(id);
  }
}

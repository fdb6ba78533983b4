import type { ChangeEnd } from "../ready.ts";
import { Configuration, type Members } from "./configuration.ts";
import type { ConfiguredLog } from "./configured-log.ts";

/** The leader's own state. */
interface Server {
  readonly voters: Configuration;
  readonly commitIndex: number;
  readonly log: ConfiguredLog;
  readonly options: { readonly electionTimeoutMs: number };
}

/** The leader's view of its followers, and its way to append a configuration. */
interface Replication {
  append(members: Members): void;
  hasCaughtUp(node: string): boolean;
  /** Sends a new round of heartbeats and returns its number, or undefined if it cannot yet. */
  startRound(): number | undefined;
  /** Whether a quorum of `configuration` has replied to `round` or a later one. */
  isConfirmed(round: number, configuration: Configuration): boolean;
}

interface PendingChange {
  readonly id: number;
  readonly target: Members;
  readonly force: boolean;
  /** The heartbeat round that checks whether the new quorum is reachable. */
  check?: { readonly round: number; remainingMs: number } | undefined;
  /** Its first entry is in the log, so only another leader can undo the change. */
  isAppended: boolean;
}

/**
 * Runs a leader's membership changes, one at a time. A change of voters has four steps:
 *
 * 1. The new voters catch up with the log.
 * 2. A new round of heartbeats checks that both the old and the new quorum are reachable. Earlier
 *    responses do not count, because a node may have crashed since.
 * 3. The joint configuration is committed by both the old and the new voters.
 * 4. The new configuration is committed by the new voters alone.
 *
 * A change of learners affects no quorum, so it needs only the last step.
 */
export class Reconfiguration {
  readonly #server: Server;
  readonly #replication: Replication;
  readonly #ended: ChangeEnd[] = [];
  #change: PendingChange | undefined;

  constructor(server: Server, replication: Replication) {
    this.#server = server;
    this.#replication = replication;
  }

  /** The voters that the pending change asks for. The leader must replicate to all of them. */
  get targetVoters(): readonly string[] {
    return this.#change?.target.voters ?? [];
  }

  get isInProgress(): boolean {
    return this.#change !== undefined || this.#server.voters.isJoint;
  }

  /** Returns false if another change is in progress. The result appears in `takeEnded`. */
  start(id: number, target: Members, force: boolean): boolean {
    if (this.isInProgress) return false;
    this.#change = { id, target, force, isAppended: false };
    return true;
  }

  /** Drops a change, unless part of it is already in the log. */
  withdraw(id: number): void {
    if (this.#change?.id === id && !this.#change.isAppended) this.#change = undefined;
  }

  takeEnded(): ChangeEnd[] {
    return this.#ended.splice(0);
  }

  /** Called when the leader steps down. The next leader decides the fate of an appended change. */
  abandon(): ChangeEnd[] {
    return this.#change ? [{ id: this.#change.id, index: undefined }] : [];
  }

  tick(elapsedMs: number): void {
    if (this.#change?.check) this.#change.check.remainingMs -= elapsedMs;
  }

  /** Takes the next step, provided that the latest configuration is committed. */
  advance(): void {
    const { voters, commitIndex, log } = this.#server;
    const index = log.configured?.index ?? 0;
    if (index > commitIndex) return;
    if (voters.isJoint) return this.#replication.append(voters.incoming);
    const change = this.#change;
    if (!change) return;
    if (change.isAppended) return this.#finish({ id: change.id, index });
    const newcomers = change.target.voters.filter((node) => !voters.has(node));
    if (newcomers.length === 0 && change.target.voters.length === voters.ids.length) {
      return this.#append(change, change.target);
    }
    if (!newcomers.every((node) => this.#replication.hasCaughtUp(node))) {
      change.check = undefined; // It would be out of date by the time they have caught up.
      return;
    }
    const joint = { ...change.target, outgoing: voters.ids };
    if (change.force || this.#isReachable(change, joint)) this.#append(change, joint);
    else if (change.check && change.check.remainingMs <= 0) {
      this.#finish({ id: change.id, index: undefined, rejected: "no-quorum" });
    }
  }

  /** Starts the check on the first call. */
  #isReachable(change: PendingChange, joint: Members): boolean {
    if (!change.check) {
      const round = this.#replication.startRound();
      if (round === undefined) return false;
      change.check = { round, remainingMs: this.#server.options.electionTimeoutMs };
    }
    return this.#replication.isConfirmed(change.check.round, new Configuration(joint));
  }

  #append(change: PendingChange, members: Members): void {
    change.isAppended = true;
    this.#replication.append(members);
  }

  #finish(end: ChangeEnd): void {
    this.#ended.push(end);
    this.#change = undefined;
  }
}

import { createHash } from "node:crypto";
import { pause } from "@quorate/runtime";
import { messageOf } from "@quorate/runtime/options/internal";
import type { Transport } from "@quorate/transport";
import { requireThat } from "../driver/node-options.ts";
import type { ReconfigurableNode } from "../driver/reconfigurable-log.ts";
import { ReplicationError } from "../replication-error.ts";
import type { StateMachine } from "../state-machine.ts";
import { ClusterWatch } from "./cluster-watch.ts";
import type { ConsensusOptions } from "./consensus.ts";
import { createOrJoin } from "./first-start.ts";
import { completeJoin, type JoinAttempt, prepareJoin, seedsOf } from "./join.ts";
import { MemberLog } from "./member-log.ts";
import type { MemberSettings } from "./member-options.ts";
import { allMembers, MAX_ATTEMPT_MS } from "./member-protocol.ts";
import {
  describeDataLoss,
  removalError,
  type FinalState,
  type MemberRecord,
} from "../identity/member-record.ts";
import { type ClusterLink, requestChange, RETRY_MS } from "./request-change.ts";
import { Roles } from "./roles.ts";
import { serveView } from "./serve-view.ts";
import { UnlistedMembers } from "./unlisted-members.ts";

interface Parts<S extends StateMachine> {
  readonly settings: MemberSettings;
  readonly algorithm: string;
  readonly stored: MemberRecord | undefined;
  readonly link: ClusterLink;
  readonly intervalMs: number;
  /** Aborts when the member starts to stop. */
  readonly signal: AbortSignal;
  readonly createNode: (options: ConsensusOptions, transport: Transport) => ReconfigurableNode<S>;
  readonly saveRecord: (record: MemberRecord) => Promise<void>;
}

/** The state of the log's data. In the last two, the log has stopped with `data-lost`. */
type DataState =
  /** The log was empty when it was opened. */
  | "empty"
  /** The log has data, or may have. */
  | "present"
  /** The log was still empty when it stopped, so the node can join again. */
  | "lost"
  /** The log stopped with data, which only an operator may discard. */
  | "outdated";

/**
 * Takes a node from its directory to membership, and keeps it there: it creates or joins a cluster,
 * and joins again if the other voters report that it has lost its data.
 */
export class Lifecycle<S extends StateMachine> {
  readonly log: MemberLog<S>;
  readonly watch: ClusterWatch;
  readonly roles: Roles;
  /** For the protocols between members. */
  readonly memberTransport: Transport;
  readonly sendView: (peers?: Iterable<string>) => void;
  readonly #parts: Parts<S>;
  readonly #unlisted: UnlistedMembers;
  /** Until it is stored, this describes the cluster that the node would create. */
  #record: MemberRecord;
  #data: DataState;
  #joinProblem: string | undefined;
  /** Lets `start` resolve while the node waits for other nodes. */
  #release = (): void => {};
  #entering: Promise<void> | undefined;

  constructor(parts: Parts<S>) {
    const { settings, algorithm, stored, link, intervalMs, signal } = parts;
    const { address, peers, join } = settings;
    this.#parts = parts;
    const initialVoters = [...new Set([address, ...peers])].sort();
    this.#record = stored ?? { address, algorithm, initialVoters, state: "member" };
    this.#data = stored ? "present" : "empty";
    const named = [address, ...seedsOf(settings)];
    this.roles = new Roles(link, () => [...new Set([...named, ...allMembers(this.log.status())])]);
    this.memberTransport = this.roles.membersOnly();
    this.#unlisted = new UnlistedMembers(link, peers, this.roles);
    this.log = new MemberLog(this.#createNode(), link.clock);
    this.sendView = serveView(link.transport, () => ({
      cluster: stored || join.length === 0 || this.#record.joined ? this.#record : undefined,
      status: this.log.status(),
      storageId: this.log.storageIdOf(address),
      wasEmpty: this.#data === "empty" || this.#data === "lost",
      hasJoined: this.#record.joined !== undefined,
      waitsFor: this.#unlisted.addresses,
    }));
    const options = {
      memberTransport: this.memberTransport,
      intervalMs,
      signal,
      isNew: !stored && join.length === 0,
      seeds: seedsOf(settings),
      sendView: this.sendView,
    };
    this.watch = new ClusterWatch(link, this.log, () => this.#record, options);
  }

  /** Resolves once the node is a member or, without `join`, once it has to wait for other nodes. */
  start(): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#release = resolve;
      this.#entering = this.#enter();
      this.#entering.then(resolve, reject);
    });
  }

  /** Continues after `start`, until the signal aborts or the node must stop permanently. */
  async untilFinal(): Promise<FinalState | undefined> {
    await this.#entering;
    for (;;) {
      const state = await this.watch.nextPoll();
      if (state || this.#parts.signal.aborted) return state;
      if (this.#hasLostData && this.#mayRejoin) await this.#rejoin();
      else if (this.#parts.settings.voting === true) await this.#promoteIfLearner();
    }
  }

  /** Records that the directory cannot be started again. */
  retire(state: FinalState): Promise<void> {
    return this.#save({ ...this.#record, state });
  }

  get isJoining(): boolean {
    return this.#record.state === "joining";
  }

  explain(): string[] {
    const { address, directory } = this.#parts.settings;
    if (this.#joinProblem) return [this.#joinProblem];
    return this.#hasLostData && !this.#mayRejoin ? [describeDataLoss(address, directory)] : [];
  }

  async #enter(): Promise<void> {
    const { address, directory } = this.#parts.settings;
    if (!this.#parts.stored) await this.#save(await this.#firstRecord());
    await this.#startLog();
    if (this.isJoining) return this.#completeJoin();
    if (await this.watch.poll()) {
      await this.retire("removed");
      throw removalError(address, directory);
    }
    if (this.#record.joined) return;
    await this.watch.awaitAdmission(() => this.#hasLostData);
    if (!this.#hasLostData) return;
    if (!this.#mayRejoin)
      throw new ReplicationError("data-lost", describeDataLoss(address, directory));
    await this.#rejoin();
  }

  async #firstRecord(): Promise<MemberRecord> {
    const { settings, link, signal } = this.#parts;
    if (settings.join.length > 0) return this.#prepareJoin();
    requireThat(
      settings.voting !== false,
      "voting: false requires join; initial members always vote",
    );
    const onWait = (reason: string): void => {
      this.log.wait(reason);
      this.#release();
    };
    const observer = {
      signal,
      unlisted: this.#unlisted,
      announcements: this.watch.announcements,
      sendView: this.sendView,
      onWait,
    };
    while ((await createOrJoin(link, settings, this.#record, observer)) === "join") {
      this.log.wait(`${settings.address} has no data, and is joining its cluster`);
      if (this.#unlisted.addresses.length === 0) return this.#prepareJoin();
      this.#release();
      const record = await this.#prepareJoinThrough(this.#unlisted.addresses);
      if (record) return record;
    }
    return this.#record;
  }

  /**
   * Makes one attempt with additional seeds. Their leader may be about to notice that it has lost
   * its majority, so after a failure the node decides again.
   */
  async #prepareJoinThrough(seeds: readonly string[]): Promise<MemberRecord | undefined> {
    const { settings, link, signal, algorithm, intervalMs } = this.#parts;
    const deadlineMs = link.clock.now() + MAX_ATTEMPT_MS;
    const peers = [...settings.peers, ...seeds];
    try {
      return await prepareJoin(
        { link, settings: { ...settings, peers }, signal, deadlineMs },
        algorithm,
      );
    } catch (error) {
      if (!isTransient(error)) throw error;
      this.log.wait(messageOf(error));
      await pause(link.clock, intervalMs, [signal]);
      return undefined;
    }
  }

  async #startLog(): Promise<void> {
    const node = this.#createNode();
    node.tolerateRivals?.(); // The watch reports them.
    // `createOrJoin` has seen the peers without data, at this start or an earlier one.
    if (this.#parts.settings.peers.length > 0) node.trustBlankMajority?.();
    node.onFailure((error) => {
      const { committed, snapshotsReceived } = node.metrics();
      if (committed + snapshotsReceived > 0) this.#data = "present";
      if (error.code === "data-lost") this.#data = this.#data === "empty" ? "lost" : "outdated";
      if (this.#data !== "lost" || !this.#mayRejoin) return this.log.fail(error);
      this.log.wait(`${this.#record.address} has lost its data, and is joining its cluster again`);
    });
    if (this.#data === "lost") this.#data = "empty";
    await this.log.run(node);
    if (!this.#hasStopped) this.#data = node.status().term === 0 ? "empty" : "present";
    this.sendView(); // Also records the cluster ID, in case the log fails before the first query.
    this.watch.dialMembers();
  }

  /** Whether the log has stopped with `data-lost`. */
  get #hasStopped(): boolean {
    return this.#data === "lost" || this.#data === "outdated";
  }

  /** Raft stops a voter that lost its data. Paxos lets it run without its vote. */
  get #hasLostData(): boolean {
    if (this.#hasStopped) return true;
    const { nodeId, term, voters, isVoter } = this.log.status();
    return term > 0 && !isVoter && voters.includes(nodeId) && !this.#record.joined;
  }

  get #mayRejoin(): boolean {
    if (this.#record.joined || seedsOf(this.#parts.settings).length === 0) return false;
    return this.#data !== "outdated";
  }

  async #rejoin(): Promise<void> {
    await this.#save(await this.#prepareJoin());
    if (this.#data === "lost") await this.#startLog();
    await this.#completeJoin();
  }

  /** Makes one attempt for a learner that was restarted with `voting: true`. */
  async #promoteIfLearner(): Promise<void> {
    const { link, settings, signal } = this.#parts;
    const { address } = settings;
    try {
      if (this.log.status().learners.includes(address)) {
        const deadlineMs = link.clock.now() + MAX_ATTEMPT_MS;
        const { cluster } = this.watch;
        await requestChange(link, { action: "promote", address, cluster, deadlineMs, signal });
      }
      this.#joinProblem = undefined;
    } catch (error) {
      if (!(error instanceof ReplicationError)) throw error;
      this.#joinProblem = `this learner has voting: true, but ${error.message}`;
    }
  }

  #prepareJoin(): Promise<MemberRecord> {
    return this.#attempt((attempt) => prepareJoin(attempt, this.#parts.algorithm));
  }

  async #completeJoin(): Promise<void> {
    await this.#attempt((attempt) => completeJoin(attempt, this.log, this.#record));
    await this.#save({ ...this.#record, state: "member" });
  }

  /** With `join`, a step of joining has one attempt. Otherwise it is repeated until it succeeds. */
  async #attempt<T>(step: (attempt: JoinAttempt) => Promise<T>): Promise<T> {
    const { settings, link, signal } = this.#parts;
    const isRepeated = settings.join.length === 0;
    const timeoutMs = isRepeated ? MAX_ATTEMPT_MS : settings.joinTimeoutMs;
    for (;;) {
      try {
        const result = await step({
          link,
          settings,
          signal,
          deadlineMs: link.clock.now() + timeoutMs,
        });
        this.#joinProblem = undefined;
        return result;
      } catch (error) {
        if (!isRepeated || !isTransient(error) || this.log.status().role === "stopped") throw error;
        this.#joinProblem = messageOf(error);
        this.#release();
        await pause(link.clock, RETRY_MS, [signal]);
      }
    }
  }

  async #save(record: MemberRecord): Promise<void> {
    this.#parts.signal.throwIfAborted(); // The directory is about to be unlocked.
    this.#record = record;
    await this.#parts.saveRecord(record);
  }

  #createNode(): ReconfigurableNode<S> {
    const { directory, log } = this.#parts.settings;
    const { initialVoters, joined } = this.#record;
    // The group is part of every protocol name, so nodes that disagree about the initial voters
    // never receive each other's votes or entries.
    const group = createHash("sha256").update(initialVoters.join()).digest("hex").slice(0, 16);
    const options = {
      directory,
      initialVoters,
      log: { ...log, group },
      ...(joined && { joined: { voters: joined.voters, isComplete: !this.isJoining } }),
    };
    return this.#parts.createNode(options, this.memberTransport);
  }
}

function isTransient(error: unknown): boolean {
  const { code } = error as ReplicationError;
  return code === "unavailable" || code === "outcome-unknown";
}

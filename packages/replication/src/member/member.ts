import { type CleanupStack, Listeners } from "@quorate/runtime/internal";
import { pause } from "@quorate/runtime";
import { is, messageOf, type OptionRules } from "@quorate/runtime/options/internal";
import { describeMetrics } from "@quorate/runtime/metrics/internal";
import type { Transport } from "@quorate/transport";
import type { NetworkAddress, TcpTransport, TlsOptions } from "@quorate/transport/tcp";
import { WAIT_RULES } from "../call-arguments.ts";
import type { NodeMetrics } from "../driver/consensus-node.ts";
import { failureOf } from "../driver/failure.ts";
import { requireThat } from "../driver/node-options.ts";
import type { ReconfigurableNode } from "../driver/reconfigurable-log.ts";
import type { WaitOptions } from "../replicated-log.ts";
import { ReplicationError, validate } from "../replication-error.ts";
import type { StateMachine } from "../state-machine.ts";
import { warn } from "./cluster-watch.ts";
import type { Lifecycle } from "./lifecycle.ts";
import { canonicalAddress } from "../identity/member-address.ts";
import { allMembers, type ChangeRequest } from "./member-protocol.ts";
import { describeDuplicate, removalError, type FinalState } from "../identity/member-record.ts";
import { type ClusterLink, requestChange, RETRY_MS } from "./request-change.ts";
import type { Roles } from "./roles.ts";
import { MEMBER_METRICS } from "./metric-tables.ts";

/** A running node of a cluster, together with its transport. */
export interface Member<S extends StateMachine = StateMachine> extends AsyncDisposable {
  /** The advertised address, which is also the node's name. `"local"` if it does not listen. */
  readonly address: string;
  readonly log: ReconfigurableNode<S>;
  /** Other protocols may share the transport. The member stops it. */
  readonly transport: Transport;
  /** The members as this node currently knows them. */
  members(): Members;
  /**
   * Removes this node from the cluster, then stops it. A leader first transfers its leadership.
   * The directory is kept but cannot be used again. After an error, the node continues to run.
   *
   * @throws {ReplicationError} Same as `remove`.
   */
  leave(options?: WaitOptions): Promise<void>;
  /**
   * Removes a voter or a learner, whether or not it is running. Works on any node. A running node
   * stops once it learns that it was removed. `timeoutMs` defaults to 10,000.
   *
   * @throws {ReplicationError} `invalid-option` if the address is not a member or is the last
   * voter. `unavailable` after the timeout, or if a majority of the remaining voters is
   * unreachable. `outcome-unknown` if the change may still take effect. `stopped`.
   * @throws The signal's reason if it aborts. The change may still take effect.
   */
  remove(address: NetworkAddress, options?: RemoveOptions): Promise<void>;
  /** Describes each problem of the log, the membership and the connections. Empty if healthy. */
  explain(): string[];
  health(): MemberHealth;
  metrics(): MemberMetrics;
  /**
   * Subscribes to the reason why the node stops without a call of `stop` or `leave`: its log failed,
   * or it was removed (`stopped`). Without a listener, that becomes a process warning.
   */
  onError(listener: (error: ReplicationError) => void): () => void;
  /** Uses new certificates for future connections. The node must have been started with `tls`. */
  reloadTls(tls: TlsOptions): void;
  /** Stops the node and releases its port and directory. It remains a member of the cluster. */
  stop(): Promise<void>;
}

/** The results of an orchestrator's probes. */
export interface MemberHealth {
  /** For liveness. False once the node has stopped or failed; true while it waits for other nodes. */
  readonly isAlive: boolean;
  /**
   * For readiness. The node has its vote or is a learner, has data on its disk, has a leader, and
   * has applied everything that was committed when it found that leader. The next node of a rolling
   * deployment may stop.
   */
  readonly isCaughtUp: boolean;
}

/** The log's counters, and gauges. A name that starts with `is` or `has` is 0 or 1. */
export interface MemberMetrics extends NodeMetrics {
  readonly isAlive: number;
  readonly isCaughtUp: number;
  readonly isLeader: number;
  readonly hasLeader: number;
  readonly term: number;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  readonly snapshotIndex: number;
  readonly voters: number;
  readonly learners: number;
  /** The number of lines that `explain` returns. */
  readonly problems: number;
}

/** The addresses of a cluster's members. */
export interface Members {
  readonly voters: readonly string[];
  /** Non-voting replicas. */
  readonly learners: readonly string[];
}

export interface RemoveOptions extends WaitOptions {
  /**
   * Removes the node even if a majority of the remaining voters is unreachable. The cluster is then
   * unavailable until they return. The current voters must still have a leader.
   *
   * @default false
   */
  readonly force?: boolean;
}

const DEFAULT_CHANGE_TIMEOUT_MS = 10_000;
const REMOVE_RULES: OptionRules<RemoveOptions> = { ...WAIT_RULES, force: is.boolean };

interface RunningParts<S extends StateMachine> {
  readonly link: ClusterLink;
  readonly lifecycle: Lifecycle<S>;
  readonly directory: string;
  /** Aborts when `cleanup` starts to run. */
  readonly stopping: AbortSignal;
  readonly cleanup: CleanupStack;
}

export class RunningMember<S extends StateMachine> implements Member<S> {
  readonly address: string;
  readonly log: ReconfigurableNode<S>;
  readonly transport: Transport;
  /** For the protocols between members. */
  readonly memberTransport: Transport;
  readonly roles: Roles;
  readonly #parts: RunningParts<S>;
  readonly #errorListeners = new Listeners<[error: ReplicationError]>();
  #progress: "behind" | "checking" | "caught-up" = "behind";
  #pendingLeaves = 0;
  /** Set once the node must stop permanently. `saved` resolves when that is stored. */
  #final: { readonly state: FinalState; readonly saved: Promise<void> } | undefined;

  constructor(parts: RunningParts<S>) {
    this.address = parts.link.transport.nodeId;
    this.log = parts.lifecycle.log;
    this.transport = parts.link.transport;
    this.memberTransport = parts.lifecycle.memberTransport;
    this.roles = parts.lifecycle.roles;
    this.#parts = parts;
    this.log.onLeader(() => void this.#catchUp());
    void this.#catchUp();
    this.#stopWhenFinal().catch((error: unknown) => {
      warn(`${this.address} failed to stop: ${messageOf(error)}`);
    });
  }

  members(): Members {
    const { voters, learners } = this.log.status();
    return { voters: [...voters], learners: [...learners] };
  }

  async leave(options?: WaitOptions): Promise<void> {
    await this.#leave(validate.options("leave", options, WAIT_RULES));
  }

  async remove(given: NetworkAddress, options?: RemoveOptions): Promise<void> {
    const checked = validate.options("remove", options, REMOVE_RULES);
    const address = given === this.address ? given : canonicalAddress("address", given);
    if (address === this.address) return this.#leave(checked);
    await this.removeWithoutStopping(address, checked);
  }

  /** Same as `remove`, but if that is this node, it runs until its next poll shows the removal. */
  async removeWithoutStopping(address: string, options: RemoveOptions): Promise<void> {
    const wasMember = await this.#request("remove", address, options);
    const members = allMembers(this.members()).join(", ");
    requireThat(wasMember, `cannot remove ${address}: it is not a member (members: ${members})`);
  }

  async promote(given: NetworkAddress, options?: WaitOptions): Promise<void> {
    const checked = validate.options("promote", options, WAIT_RULES);
    await this.#request("promote", canonicalAddress("address", given), checked);
  }

  async transferLeadership(to?: NetworkAddress, options?: WaitOptions): Promise<void> {
    const checked = validate.options("transferLeadership", options, WAIT_RULES);
    if (to !== undefined) await this.#request("lead", canonicalAddress("to", to), checked);
    else {
      const { leader } = this.log.status();
      if (leader === undefined) throw new ReplicationError("unavailable", "there is no leader");
      await this.#request("step-down", leader, checked);
    }
  }

  explain(): string[] {
    const { link, lifecycle, stopping } = this.#parts;
    if (this.#final) return [this.#describe(this.#final.state)];
    if (stopping.aborted) return this.log.explain();
    const members = allMembers(this.members());
    // Former members are dialed for a few more seconds, and are expected to be down.
    const former = link.contacts.addresses.filter((address) => !members.includes(address));
    const connections = (link.transport.explain?.() ?? []).filter(
      (line) => !former.some((address) => line.startsWith(`${address} `)),
    );
    return [
      ...lifecycle.watch.conflicts,
      ...this.log.explain(),
      ...lifecycle.explain(),
      ...connections,
    ];
  }

  health(): MemberHealth {
    const { role, leader, isVoter, learners } = this.log.status();
    const { log, isJoining } = this.#parts.lifecycle;
    // A node that restarts without data does not vote until every other voter has responded.
    const hasRole =
      (isVoter || learners.includes(this.address)) && !isJoining && log.hasStoredTerm();
    const isCaughtUp = hasRole && leader !== undefined && this.#progress === "caught-up";
    return { isAlive: role !== "stopped" && !this.#final, isCaughtUp };
  }

  metrics(): MemberMetrics {
    const status = this.log.status();
    const { isAlive, isCaughtUp } = this.health();
    const log = this.log.metrics();
    const metrics = {
      ...log,
      isAlive: Number(isAlive),
      isCaughtUp: Number(isCaughtUp),
      isLeader: Number(status.role === "leader"),
      hasLeader: Number(status.leader !== undefined),
      term: status.term,
      commitIndex: status.commitIndex,
      appliedIndex: status.appliedIndex,
      snapshotIndex: status.snapshotIndex,
      voters: status.voters.length,
      learners: status.learners.length,
      problems: this.explain().length,
    };
    return describeMetrics(metrics, (writer) => {
      writer.include(log);
      writer.include((this.transport as Partial<Pick<TcpTransport, "metrics">>).metrics?.());
      writer.table("quorate_node", MEMBER_METRICS, metrics);
    });
  }

  onError(listener: (error: ReplicationError) => void): () => void {
    const subscriptions = [this.log.onFailure(listener), this.#errorListeners.add(listener)];
    return () => subscriptions.forEach((unsubscribe) => unsubscribe());
  }

  reloadTls(tls: TlsOptions): void {
    const { transport } = this.#parts.link;
    requireThat(transport.reloadTls !== undefined, "this node's transport does not support TLS");
    transport.reloadTls?.(tls);
  }

  stop(): Promise<void> {
    return this.#parts.cleanup.run();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  async #leave(options: RemoveOptions): Promise<void> {
    this.#pendingLeaves++;
    try {
      await this.#request("remove", this.address, options);
    } catch (error) {
      // The watch may have noticed the removal first, and stopped the node.
      if (this.#final?.state !== "removed") throw error;
    } finally {
      this.#pendingLeaves--;
    }
    await this.#retire("removed");
  }

  /** Resolves to whether the address was a member. */
  async #request(
    action: ChangeRequest["action"],
    address: string,
    options: RemoveOptions,
  ): Promise<boolean> {
    const { link, lifecycle, stopping } = this.#parts;
    const { force = false, timeoutMs = DEFAULT_CHANGE_TIMEOUT_MS, signal } = options;
    const { wasMember } = await requestChange(link, {
      action,
      address,
      force,
      cluster: lifecycle.watch.cluster,
      deadlineMs: link.clock.now() + timeoutMs,
      signal: signal ? AbortSignal.any([signal, stopping]) : stopping,
      knownLeader: () => this.log.status().leader,
    });
    return wasMember;
  }

  /** A linearizable read proves that the node has caught up with its leader. */
  async #catchUp(): Promise<void> {
    if (this.#progress === "checking") return;
    this.#progress = "checking";
    await Promise.resolve(); // A listener runs in the middle of the log's work.
    while (this.log.status().leader !== undefined) {
      if (await this.log.read(() => (this.#progress = "caught-up")).catch(() => false)) return;
      await pause(this.#parts.link.clock, RETRY_MS);
    }
    this.#progress = "behind";
  }

  async #stopWhenFinal(): Promise<void> {
    const { lifecycle, stopping } = this.#parts;
    const state = await lifecycle.untilFinal().catch((error: unknown) => {
      if (stopping.aborted) return;
      lifecycle.log.fail(
        error instanceof ReplicationError ? error : failureOf("storage-failed", error),
      );
    });
    if (!state) return;
    // A `leave` that has succeeded may still be storing its result.
    const isExpected = this.#pendingLeaves > 0 || this.#final !== undefined;
    const retiring = this.#retire(state);
    if (!isExpected) {
      const error = new ReplicationError(
        state === "removed" ? "stopped" : "data-lost",
        this.#describe(state),
      );
      if (this.#errorListeners.size === 0) warn(error.message);
      this.#errorListeners.emit(error);
    }
    await retiring;
  }

  #describe(state: FinalState): string {
    const { directory } = this.#parts;
    return state === "removed"
      ? removalError(this.address, directory).message
      : describeDuplicate(this.address, directory);
  }

  async #retire(state: FinalState): Promise<void> {
    const { lifecycle, stopping } = this.#parts;
    // After `stop`, the directory is no longer locked. The next start detects the removal instead.
    this.#final ??= {
      state,
      saved: stopping.aborted ? Promise.resolve() : lifecycle.retire(state),
    };
    try {
      await this.#final.saved;
    } finally {
      await this.stop();
    }
  }
}

export function stoppedError(address: string): ReplicationError {
  return new ReplicationError("stopped", `the node ${address} has stopped`);
}

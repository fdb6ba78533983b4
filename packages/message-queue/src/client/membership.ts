import { pause } from "@quorate/runtime";
import {
  is,
  messageOf,
  type OptionRules,
  required,
  type Rule,
} from "@quorate/runtime/options/internal";
import { outsideTraces } from "@quorate/runtime/tracing/internal";
import { randomId } from "../broker.ts";
import { type Assignment, type Heartbeat, JOINS, LEAVES } from "../core/consumer-group.ts";
import { DEAD_LETTER_GROUP } from "../core/dead-letters.ts";
import type { TopicInfo } from "../core/queries.ts";
import { type PartitionKey, splitKey } from "../core/state.ts";
import { hasCode, isTransient, QueueError, validate } from "../queue-error.ts";
import { Claim } from "./claim.ts";
import { type CallOptions, type LeaderLink, sharedController } from "./leader-link.ts";
import { TopicWatcher } from "./topic-watcher.ts";
import { type Warn, warnerOf } from "./warnings.ts";

/** Options that `Topic.subscribe` and `Topic.work` share. */
export interface GroupOptions {
  /** The group's name. Its members share the messages and resume at the group's positions. */
  readonly group: string;
  /** Where a new group starts reading. @default "earliest" */
  readonly from?: "earliest" | "latest";
  /**
   * A member that sends no heartbeat for this many ms loses its partitions or jobs. At least 1,000.
   *
   * @default 30_000
   */
  readonly sessionTimeoutMs?: number;
  /**
   * Time that a subscriber has to hand a partition over, in ms. At least 1,000. For a worker, it
   * only sets the default of `stopTimeoutMs`.
   *
   * @default 300_000, or 5_000 for a worker
   */
  readonly rebalanceTimeoutMs?: number;
  /** Aborting it makes the member leave the group. */
  readonly signal?: AbortSignal;
  /**
   * Called for failed attempts, dead letters, interrupted and abandoned jobs, an unreachable queue,
   * a lost membership, a batch that a stop left uncommitted, and messages that were removed before
   * the group read them. If a handler threw, `cause` is the thrown value.
   *
   * @default the logger of `setLogger`, or a process warning
   */
  readonly onWarning?: (warning: Error) => void;
}

interface ServedPartition {
  readonly controller: AbortController;
  readonly ended: Promise<void>;
}

/** If the request to leave times out, the member is removed when its session expires. */
export const LEAVE_TIMEOUT_MS = 2_000;

/** A heartbeat may wait behind large messages, but the next one must still renew the session. */
export function heartbeatLimits(sessionMs: number): CallOptions {
  return { timeoutMs: sessionMs / 3, maxTimeoutMs: sessionMs * 0.75 };
}
const MAX_NAME_LENGTH = 1_000;

const GROUP_NAME: Rule = {
  expected: `a name of 1 to ${MAX_NAME_LENGTH} characters`,
  accepts: (name) => typeof name === "string" && name !== "" && name.length <= MAX_NAME_LENGTH,
};

export const GROUP_RULES: OptionRules<GroupOptions> = {
  group: required(GROUP_NAME),
  from: is.oneOf("earliest", "latest"),
  sessionTimeoutMs: is.integer({ min: 1_000 }),
  rebalanceTimeoutMs: is.integer({ min: 1_000 }),
  signal: is.abortSignal,
  onWarning: is.function,
};

type GroupDefaults = Required<Omit<GroupOptions, "group" | "signal" | "onWarning">>;

export const GROUP_DEFAULTS: GroupDefaults = {
  from: "earliest",
  sessionTimeoutMs: 30_000,
  rebalanceTimeoutMs: 300_000,
};

/** @throws {QueueError} `invalid-option`, or `invalid-name` for the reserved group. */
export function requireGroupName(group: string): void {
  validate.argument("group", group, GROUP_NAME);
  if (group === DEAD_LETTER_GROUP)
    throw new QueueError("invalid-name", `the group name "${group}" is reserved`);
}

/** Waits for the queue without a limit, but throws for a misspelled topic. */
export async function findTopic(
  link: LeaderLink,
  name: string,
  settings: GroupOptions & GroupDefaults,
  signal: AbortSignal,
): Promise<TopicInfo> {
  try {
    return await link.call("topic", { name }, { timeoutMs: settings.sessionTimeoutMs, signal });
  } catch (cause) {
    if (!isTransient(cause)) throw cause;
    const member = `a member of the group ${JSON.stringify(settings.group)}`;
    const message = `${member} cannot join yet and keeps retrying: ${messageOf(cause)}`;
    const warning = new QueueError("unavailable", message, { cause });
    warnerOf(name, settings)("QUORATE_QUEUE_UNAVAILABLE", warning);
    return link.call("topic", { name }, { timeoutMs: Infinity, signal });
  }
}

/** Keeps a subscriber in its group with heartbeats, and serves each partition that it is assigned. */
export class Membership {
  /** Resolves when the member has left. Rejects with an error that a retry cannot fix. */
  readonly done: Promise<void>;
  readonly #link: LeaderLink;
  readonly #topic: string;
  readonly #process: (claim: Claim) => Promise<void>;
  readonly #warn: Warn;
  readonly #options: GroupOptions & GroupDefaults;
  readonly #identity: Omit<Heartbeat, "epoch" | "owned">;
  readonly #served = new Map<PartitionKey, ServedPartition>();
  readonly #stopping = new AbortController();
  /** Aborted to send the next heartbeat immediately. */
  #wakeUp = new AbortController();
  /** The last assignment, as long as the member is serving exactly those partitions. */
  #steady: Assignment | undefined;
  #firstTopicId: string | undefined;
  #watcher: TopicWatcher | undefined;
  #failure: unknown;

  /**
   * @param options Already validated with `GROUP_RULES`.
   * @param process Processes a partition, which is not handed over until the promise settles.
   */
  constructor(
    link: LeaderLink,
    options: GroupOptions & GroupDefaults,
    topic: string,
    process: (claim: Claim) => Promise<void>,
  ) {
    requireGroupName(options.group);
    this.#link = link;
    this.#topic = topic;
    this.#process = process;
    this.#warn = warnerOf(topic, options);
    this.#options = options;
    this.#identity = {
      group: options.group,
      member: randomId(link.options.random),
      instance: null,
      client: "quorate",
      host: link.options.transport.nodeId,
      life: link.incarnation,
      sessionMs: options.sessionTimeoutMs,
      rebalanceMs: options.rebalanceTimeoutMs,
      protocolType: "consumer",
      assignor: null,
      topics: [topic],
    };
    const { signal } = options;
    const leave = (): void => this.leave();
    if (signal?.aborted) leave();
    signal?.addEventListener("abort", leave);
    this.done = outsideTraces(() => this.#run()).finally(() =>
      signal?.removeEventListener("abort", leave),
    );
  }

  /** Ends all claims, and leaves the group once they have been served. */
  leave(): void {
    this.#stopping.abort();
    this.#serveOnly([]);
    this.#wakeUp.abort();
  }

  async #run(): Promise<void> {
    const { signal } = this.#stopping;
    try {
      this.#firstTopicId = (await findTopic(this.#link, this.#topic, this.#options, signal)).id;
      await this.#sendHeartbeats();
    } catch (error) {
      if (!signal.aborted) this.#failure ??= error;
    }
    this.leave();
    await this.#allEnded();
    this.#watcher?.stop();
    const beat = { ...this.#identity, epoch: LEAVES, owned: [] };
    await this.#link.call("reconcile", beat, { timeoutMs: LEAVE_TIMEOUT_MS }).catch(() => {});
    if (this.#failure) throw this.#failure;
  }

  async #sendHeartbeats(): Promise<void> {
    const { clock } = this.#link.options;
    const { sessionMs, rebalanceMs } = this.#identity;
    let epoch = JOINS;
    /** When the last acknowledged heartbeat was sent. Infinity while the member has no session. */
    let renewedAtMs = Infinity;
    while (!this.#stopping.signal.aborted || this.#served.size > 0) {
      const sentAtMs = clock.now();
      this.#wakeUp = new AbortController();
      let assignment: Assignment;
      try {
        assignment = await this.#heartbeat(epoch);
      } catch (error) {
        const isRemoved = hasCode(error, "unknown-member", "fenced-member");
        if (!isRemoved && !isTransient(error)) throw error;
        if (!isRemoved && clock.now() - renewedAtMs < sessionMs) continue;
        await this.#loseMembership(isRemoved, renewedAtMs !== Infinity);
        renewedAtMs = Infinity;
        if (isRemoved && this.#stopping.signal.aborted) return;
        if (isRemoved) epoch = JOINS;
        continue;
      }
      renewedAtMs = sentAtMs;
      epoch = assignment.epoch;
      this.#follow(assignment);
      const pauseMs = Math.min(assignment.pauseMs, sessionMs / 4, rebalanceMs / 4);
      await pause(clock, pauseMs, [this.#wakeUp.signal, this.#link.closed]);
    }
  }

  /** While nothing changes, neither the request nor the response lists the partitions. */
  async #heartbeat(epoch: number): Promise<Assignment> {
    const steady = this.#steady;
    // `null` means unchanged. It is sent only to a leader that has responded with `isUnchanged`,
    // which shows that it can check the assignment by its size, `assigned`.
    const owned = steady?.isUnchanged ? null : [...this.#served.keys()];
    const beat = { ...this.#identity, epoch, owned, assigned: steady?.keys.length };
    const response = await this.#link.call("reconcile", beat, heartbeatLimits(beat.sessionMs));
    return response.isUnchanged && steady ? { ...response, keys: steady.keys } : response;
  }

  #follow(assignment: Assignment): void {
    if (this.#stopping.signal.aborted) return;
    if (!assignment.isUnchanged || !this.#steady) this.#serveOnly(assignment.keys);
    if (this.#served.size === assignment.keys.length) this.#steady = assignment;
  }

  async #loseMembership(isRemoved: boolean, shouldWarn: boolean): Promise<void> {
    const { group, sessionMs } = this.#identity;
    this.#serveOnly([]);
    if (shouldWarn) {
      const cause = isRemoved
        ? "it missed sessionTimeoutMs or rebalanceTimeoutMs, for example because the event loop was blocked"
        : `no heartbeat was acknowledged for ${sessionMs} ms; on a slow link, raise sessionTimeoutMs`;
      const next = this.#stopping.signal.aborted ? "" : " and will rejoin";
      const member = `a member of the group ${JSON.stringify(group)}`;
      const message = `${member} lost its partitions${next}: ${cause}`;
      this.#warn("QUORATE_QUEUE_REVOKED", new QueueError("revoked", message));
    }
    // Rejoining must wait: a subscriber whose loop is stuck could not process its new partitions.
    await this.#allEnded();
  }

  #serveOnly(keys: readonly PartitionKey[]): void {
    this.#steady = undefined;
    const missing = new Set(keys);
    for (const [key, { controller }] of this.#served) if (!missing.delete(key)) controller.abort();
    for (const key of missing) {
      const controller = sharedController();
      this.#served.set(key, { controller, ended: this.#serve(key, controller) });
    }
  }

  async #allEnded(): Promise<void> {
    await Promise.all([...this.#served.values()].map(({ ended }) => ended));
  }

  async #serve(key: PartitionKey, controller: AbortController): Promise<void> {
    const link = this.#link;
    const { group, member } = this.#identity;
    const lease = { group, member, key, lease: randomId(link.options.random) };
    const [topicId] = splitKey(key);
    // Every message of a topic that was created again is newer than this member.
    const from = topicId === this.#firstTopicId ? this.#options.from : "earliest";
    const watcher = this.#watcherOf(topicId);
    try {
      const position = await link.call("take", { ...lease, from }, { signal: controller.signal });
      const dependencies = { link, watcher, controller, warn: this.#warn };
      await this.#process(new Claim(lease, position, dependencies));
    } catch (error) {
      // The partition is taken again if the next heartbeat still assigns it to this member.
      if (isTransient(error) || hasCode(error, "revoked", "closed", "unknown-topic")) return;
      this.#failure ??= error;
      this.leave();
    } finally {
      this.#served.delete(key);
      this.#steady = undefined;
      this.#wakeUp.abort();
    }
  }

  #watcherOf(topicId: string): TopicWatcher {
    if (this.#watcher?.topicId === topicId) return this.#watcher;
    this.#watcher?.stop();
    this.#watcher = new TopicWatcher(this.#link, topicId, () => this.#served.size);
    return this.#watcher;
  }
}

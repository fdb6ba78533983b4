import { pause, type Timer } from "@quorate/runtime";
import { messageOf } from "@quorate/runtime/options/internal";
import { randomId } from "../broker.ts";
import { interruptionsOf } from "../core/job-state.ts";
import { type ExchangeResponse, MAX_RESULTS, type WorkerIdentity } from "../jobs/dispatcher.ts";
import { isTransient, QueueError } from "../queue-error.ts";
import { missedWarning } from "./claim.ts";
import type { JobRunner, PendingResult } from "./job-runner.ts";
import type { LeaderLink } from "./leader-link.ts";
import { findTopic, heartbeatLimits, LEAVE_TIMEOUT_MS } from "./membership.ts";
import type { Warn } from "./warnings.ts";
import type { WorkSettings } from "./worker.ts";

const HEARTBEAT_MS = 1_000;
/** A worker that is cut off gives up its jobs this long before the queue may reassign them. */
const MAX_ABORT_MARGIN_MS = 250;
/** A join that finds no live leader for this long causes a warning. */
const JOIN_WARNING_MS = 5_000;

interface SessionContext {
  readonly link: LeaderLink;
  readonly topic: string;
  readonly settings: WorkSettings;
  readonly runner: JobRunner;
  readonly stopping: AbortSignal;
  /** Aborts when a stopping worker gives up on the queue. */
  readonly disconnected: AbortSignal;
  readonly warn: Warn;
}

/**
 * A worker's conversation with the queue. One exchange is in flight at a time. It reports all
 * results since the last one, leases jobs for the free slots, and renews the session.
 */
export class WorkerSession {
  readonly #context: SessionContext;
  #identity: WorkerIdentity;
  /** The number of the last grant (batch of leased jobs) that this session has received. */
  #received = 0;
  /** When the worker gives up its jobs, unless the session is renewed. Infinity once it has. */
  #deadlineMs = Infinity;
  #deadlineTimer: Timer | undefined;
  /** Whether an exchange is due before the next heartbeat. */
  #isDue = false;
  #resume: () => void = () => {};
  #isWaitingForJobs = false;

  constructor(context: SessionContext) {
    this.#context = context;
    this.#identity = { group: context.settings.group, topic: context.topic, member: "" };
  }

  get isConnected(): boolean {
    return this.#deadlineMs !== Infinity;
  }

  /** Starts the next exchange as soon as possible. */
  wake(): void {
    if (!this.#isDue) this.#resume();
    this.#isDue = true;
  }

  /** Resolves when the worker is stopping and the queue has all its results. */
  async run(): Promise<void> {
    const { link, topic, settings, stopping } = this.#context;
    const { id } = await findTopic(link, topic, settings, stopping);
    // `latest` skips messages only in the topic with this ID. If the topic is created again, all
    // its messages are newer than this worker.
    const skips = settings.from === "latest" ? id : undefined;
    do {
      if (!stopping.aborted) await this.#join(skips);
      await this.#exchangeWhileMember().finally(() => this.#setDeadline(Infinity));
    } while (!this.#isFinished());
  }

  /** Leaves the group. If that times out, the worker is removed when its session expires. */
  async leave(): Promise<void> {
    const { link, runner, warn } = this.#context;
    const { group, member } = this.#identity;
    const options = { timeoutMs: LEAVE_TIMEOUT_MS };
    if (member)
      await link.call("removeMembers", { group, members: [member] }, options).catch(() => {});
    const unreported = runner.results.filter(([, , result]) => result === null).length;
    if (unreported === 0) return;
    const message = `the worker stopped before the queue confirmed the success of ${unreported} of its jobs, so they may run again`;
    warn("QUORATE_JOB_UNCONFIRMED", new QueueError("unknown", message));
  }

  #isFinished(): boolean {
    const { runner, stopping, disconnected } = this.#context;
    if (disconnected.aborted) return true;
    return stopping.aborted && runner.active === 0 && runner.results.length === 0;
  }

  /** Each session has its own member ID, so that no late call of an earlier one affects it. */
  async #join(skips: string | undefined): Promise<void> {
    const { link, settings, stopping: signal, warn } = this.#context;
    const { random, transport } = link.options;
    this.#identity = { ...this.#identity, member: randomId(random) };
    this.#received = 0;
    const { attempts, sessionTimeoutMs: sessionMs } = settings;
    const process = { host: transport.nodeId, life: link.incarnation };
    const join = { ...this.#identity, ...process, sessionMs, attempts, skips };
    const command = settings.ordered ? "joinOrderedWorker" : "joinWorker";
    const options = { ...heartbeatLimits(sessionMs), timeoutMs: JOIN_WARNING_MS, signal };
    for (let hasWarned = false; ; hasWarned = true) {
      try {
        return await link.call(command, join, options);
      } catch (cause) {
        if (signal.aborted) return;
        if (!isTransient(cause)) throw cause;
        const message = `${this.#describe()} cannot join yet and keeps retrying: ${messageOf(cause)}`;
        if (!hasWarned)
          warn("QUORATE_QUEUE_UNAVAILABLE", new QueueError("unavailable", message, { cause }));
      }
    }
  }

  async #exchangeWhileMember(): Promise<void> {
    const { link, settings, runner } = this.#context;
    const { clock } = link.options;
    const sessionMs = settings.sessionTimeoutMs;
    const leaseMs = sessionMs - this.#marginMs;
    this.#setDeadline(clock.now() + leaseMs);
    while (!this.#isFinished()) {
      const sentAtMs = clock.now();
      this.#isDue = false;
      const response = await this.#exchange();
      // The process was frozen, and the granted jobs may be running elsewhere by now.
      if (response && clock.now() - sentAtMs >= leaseMs) continue;
      if (response?.grant !== undefined) {
        // Counts from the send, because the leader cannot have renewed the session before that.
        this.#setDeadline(sentAtMs + leaseMs);
        this.#received = response.grant;
        this.#accept(response);
      } else if (response) {
        this.#loseJobs(
          "it missed sessionTimeoutMs, for example because the event loop was blocked",
        );
        // A stopping worker stays only to report successes.
        if (!this.#context.stopping.aborted) return;
      } else if (clock.now() >= this.#deadlineMs) this.#loseConnection();
      if (!response || this.#isDue || runner.results.length > 0 || this.#isFinished()) continue;
      const woken = new Promise<void>((resolve) => (this.#resume = resolve));
      const nextMs = sentAtMs + Math.min(HEARTBEAT_MS, sessionMs / 4);
      await pause(clock, Math.max(0, nextMs - clock.now()), [link.closed], woken);
    }
  }

  get #marginMs(): number {
    return Math.min(MAX_ABORT_MARGIN_MS, this.#context.settings.sessionTimeoutMs / 20);
  }

  #setDeadline(deadlineMs: number): void {
    const { clock, broker } = this.#context.link.options;
    this.#deadlineMs = deadlineMs;
    this.#deadlineTimer?.cancel();
    if (deadlineMs === Infinity) return;
    this.#deadlineTimer = clock.setTimer(Math.max(0, deadlineMs - clock.now()), () => {
      // If this timer is late or the leader is in this process, the leader may have been delayed
      // too, and the session may still be valid. The next exchange shows whether it is.
      const wasBlocked = clock.now() > deadlineMs + this.#marginMs;
      if (!wasBlocked && !broker?.leads) this.#loseConnection();
    });
  }

  /** Resolves with undefined if the queue did not respond in time. */
  async #exchange(): Promise<ExchangeResponse | undefined> {
    const { link, settings, runner, stopping, disconnected: signal } = this.#context;
    const sent = runner.results.slice(0, MAX_RESULTS);
    const results = sent
      .filter((pending) => this.#isReported(pending))
      .map(([key, offset, result]) => [key, offset, result] as const);
    const slots = stopping.aborted ? 0 : runner.freeSlots;
    const exchange = { ...this.#identity, received: this.#received, results, slots };
    try {
      const options = { ...heartbeatLimits(settings.sessionTimeoutMs), signal };
      const response = await link.call("exchangeJobs", exchange, options);
      runner.results.splice(0, sent.length);
      return response;
    } catch (error) {
      if (signal.aborted || isTransient(error)) return undefined;
      throw error;
    }
  }

  /**
   * From an earlier session, only a success (`null`) is reported, because it needs no lease. It is
   * dropped if an ordered job is running again: it would end the new lease, and the key's next job
   * could then overlap with that run.
   */
  #isReported([key, offset, result, member]: PendingResult): boolean {
    if (member === this.#identity.member) return true;
    const { settings, runner } = this.#context;
    return result === null && !(settings.ordered && runner.isActiveWithKey(key, offset));
  }

  #accept({ jobs, missed = [] }: ExchangeResponse): void {
    const { runner, stopping, warn } = this.#context;
    const { group, topic, member } = this.#identity;
    for (const range of missed) warn("QUORATE_QUEUE_MISSED", missedWarning(group, ...range));
    for (const job of jobs) runner.add(job, member);
    const interrupted = stopping.aborted
      ? 0
      : jobs.filter(([, , state]) => interruptionsOf(state) > 0).length;
    if (interrupted > 0) {
      const taken = `${this.#describe()} has taken over ${interrupted} of the jobs of "${topic}"`;
      const message = `${taken}, because their worker died or lost its session`;
      warn("QUORATE_JOB_INTERRUPTED", new Error(message));
    }
    void runner.startAll();
    if (runner.freeSlots > 0 && !stopping.aborted) void this.#waitForJobs();
  }

  async #waitForJobs(): Promise<void> {
    if (this.#isWaitingForJobs) return;
    const { link, stopping: signal } = this.#context;
    this.#isWaitingForJobs = true;
    // After a failure, the next heartbeat asks for jobs and reports a permanent error.
    const isWoken = await link
      .call("waitForJobs", this.#identity, { signal, timeoutMs: Infinity })
      .then(
        () => true,
        () => false,
      );
    this.#isWaitingForJobs = false;
    if (isWoken) this.wake();
  }

  #loseConnection(): void {
    this.#loseJobs(
      `no heartbeat was acknowledged for ${this.#context.settings.sessionTimeoutMs} ms; on a slow link, raise sessionTimeoutMs`,
    );
  }

  #loseJobs(cause: string): void {
    if (this.#deadlineMs === Infinity) return;
    this.#setDeadline(Infinity);
    const { runner, stopping, warn } = this.#context;
    runner.abortAll();
    const next = stopping.aborted ? "" : " and will rejoin";
    const message = `${this.#describe()} lost its jobs${next}: ${cause}`;
    warn("QUORATE_QUEUE_REVOKED", new QueueError("revoked", message));
  }

  #describe(): string {
    return `a worker of the group ${JSON.stringify(this.#identity.group)}`;
  }
}

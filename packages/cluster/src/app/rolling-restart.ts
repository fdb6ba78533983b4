/**
 * A gateway's side of a restart. It writes an instance's request key in the coordination store. The
 * instance then stops, and its successor deletes the key once it has been up for a while.
 * `restart-requests.ts` has the instance's side.
 */
import { type KvClient, type KvLease, put, utf8, version } from "@quorate/kv";
import { type Clock, pause, systemClock } from "@quorate/runtime";
import { messageOf } from "@quorate/runtime/options/internal";
import { ChangeRejected, ClusterError } from "../cluster-error.ts";
import type { SupervisedProcess } from "../supervisor/supervised-process.ts";
import {
  CUT_STOPS,
  EXTENDED_STOPS,
  RESTART_REQUESTS,
  STOP_TIMEOUTS,
  STOPPED,
} from "./restart-requests.ts";

/** An instance as the gateway sees it now. `restarts` is always 0 on several machines. */
export interface InstanceState {
  readonly isReady: boolean;
  readonly restarts: number;
  readonly reason?: string | undefined;
}

/** A service or background process. */
export interface RestartTarget {
  readonly name: string;
  readonly isService: boolean;
  /** The declared instances. */
  readonly ids: readonly string[];
  readonly stateOf: (id: string) => InstanceState;
  /** Creates a temporary instance, which is possible only under `up`. */
  readonly createSpare?:
    | (() => Pick<SupervisedProcess, "id" | "start" | "stop" | "onEvent">)
    | undefined;
}

export interface RestartOptions {
  /** The time that each instance has to stop and come back, plus its declared `stopTimeoutMs`. */
  readonly waitMs: number;
  /** Whether the only healthy instance of a service may be restarted without a spare. */
  readonly allowDowntime: boolean;
  /** Aborts when the gateway stops. */
  readonly signal: AbortSignal;
  /** Receives a stop that was not clean, unless a declared limit cut it, which is an error. */
  readonly warn?: (message: string) => void;
}

/** A leased key under this prefix keeps two gateways from restarting one service at once. */
const RUNNING = "quorate/restarting/";
const LEASE_TTL_SECONDS = 10;
const POLL_INTERVAL_MS = 250;

/**
 * Restarts the instances one at a time, and returns their IDs in that order.
 *
 * @throws {ClusterError} `not-ready`, which says what was restarted.
 */
export async function restartInTurn(
  coordination: KvClient,
  target: RestartTarget,
  options: RestartOptions,
  clock: Clock = systemClock,
): Promise<string[]> {
  const { name } = target;
  const lease = await coordination
    .grantLease({ ttlSeconds: LEASE_TTL_SECONDS })
    .catch((cause: unknown) => {
      throw new ChangeRejected(
        `${name} was not restarted, which needs a majority of the nodes: ${messageOf(cause)}`,
      );
    });
  try {
    const outcome = await coordination.transaction({
      compares: [version(RUNNING + name, "=", 0)],
      success: [put(RUNNING + name, "", { lease: lease.id })],
      failure: [],
    });
    if (outcome.kind !== "committed") {
      throw new ChangeRejected(`${name} was not restarted: ${outcome.reason}`);
    }
    if (!outcome.result.succeeded) throw new ChangeRejected(`${name} is already being restarted`);
    return await new RollingRestart(coordination, lease, target, options, clock).run();
  } finally {
    await lease.revoke();
  }
}

class RollingRestart {
  readonly #coordination: KvClient;
  readonly #lease: KvLease;
  readonly #target: RestartTarget;
  readonly #options: RestartOptions;
  readonly #clock: Clock;
  /**
   * A message from each instance whose stop exceeded its declared `stopTimeoutMs`. These fail the
   * restart, but only after the remaining instances have been restarted.
   */
  readonly #overruns: string[] = [];

  constructor(
    coordination: KvClient,
    lease: KvLease,
    target: RestartTarget,
    options: RestartOptions,
    clock: Clock,
  ) {
    this.#coordination = coordination;
    this.#lease = lease;
    this.#target = target;
    this.#options = options;
    this.#clock = clock;
  }

  async run(): Promise<string[]> {
    const { name, ids, stateOf } = this.#target;
    // Instances that are down go first, so that repeating a failed restart stops no healthy one
    // while they still fail.
    const order = ids.toSorted((a, b) => Number(stateOf(a).isReady) - Number(stateOf(b).isReady));
    for (const [index, id] of order.entries()) {
      try {
        await (this.#isIndispensable(id) ? this.#restartBesideSpare(id) : this.#restart(id));
      } catch (cause) {
        const done = order.slice(0, index).join(", ") || "none";
        const message = `the restart of ${name} stopped: ${messageOf(cause)} (restarted: ${done})`;
        throw new ChangeRejected(message);
      }
    }
    if (this.#overruns.length === 0) return order;
    throw new ChangeRejected(`restarted ${order.join(", ")}, but ${this.#overruns.join(". ")}`);
  }

  #isIndispensable(id: string): boolean {
    const { isService, ids, stateOf } = this.#target;
    if (!isService || this.#options.allowDowntime || !stateOf(id).isReady) return false;
    return !ids.some((other) => other !== id && stateOf(other).isReady);
  }

  async #restartBesideSpare(id: string): Promise<void> {
    const spare = this.#target.createSpare?.();
    if (!spare) {
      const message = `${id} is the only healthy instance, so requests would fail while it restarts`;
      throw new ClusterError("not-ready", `${message}; add an instance, or pass --allow-downtime`);
    }
    try {
      let failure: Error | undefined;
      spare.start().catch((error: Error) => (failure = error));
      await this.#until(spare.id, "did not start", () => {
        if (failure) throw failure;
        return this.#target.stateOf(spare.id).isReady;
      });
      await this.#restart(id);
      // The spare is ended by a restart request, which lets it drain, unlike `stop`. Calling `stop`
      // when it exits keeps its supervisor from starting it again.
      let hasEnded = false;
      spare.onEvent(({ kind }) => {
        if (kind !== "ended") return;
        hasEnded = true;
        void spare.stop();
      });
      await this.#request(spare.id);
      await this.#until(spare.id, "did not stop", () => hasEnded);
    } finally {
      await spare.stop();
    }
  }

  async #restart(id: string): Promise<void> {
    const { stateOf } = this.#target;
    const { restarts: before, isReady: wasReady } = stateOf(id);
    await this.#request(id);
    await this.#until(id, "did not come back", async () => {
      const { isReady, restarts, reason = "it exited again" } = stateOf(id);
      // One restart is the requested one. A second means that the successor has exited too.
      if (restarts > before + 1) {
        throw new ClusterError("not-ready", `${id} did not come back: ${reason}`);
      }
      // The successor deletes the request. If the store is unreachable, it counts as still pending.
      const request = await this.#coordination.get(RESTART_REQUESTS + id).catch(() => true);
      return isReady && !request;
    });
    const reports = [RESTART_REQUESTS + id + STOPPED, CUT_STOPS + id].map((key) => this.#read(key));
    if (!wasReady || (await Promise.all(reports)).some((each) => each !== undefined)) return;
    const causes = "the watchdog has killed it, it has crashed, or it has called process.exit";
    this.#options.warn?.(`${id} did not report the end of its stop: ${causes}; see its log`);
  }

  async #request(id: string): Promise<void> {
    const outcome = await this.#coordination.put(RESTART_REQUESTS + id, "", {
      lease: this.#lease.id,
    });
    if (outcome.kind === "committed") return;
    const effect = outcome.kind === "unknown" ? "may not have been" : "was not";
    throw new ClusterError("not-ready", `${id} ${effect} asked to restart: ${outcome.reason}`);
  }

  /** Polls until `isDone`, and then reports it if the stop of instance `id` exceeded its limit. */
  async #until(
    id: string,
    problem: string,
    isDone: () => Promise<boolean> | boolean,
  ): Promise<void> {
    const { signal } = this.#options;
    const startMs = this.#clock.now();
    // The instance publishes this when it starts to stop, and only if it declares a limit.
    let stopTimeoutMs: string | undefined;
    let extendedMs: string | undefined;
    for (;;) {
      const hasSucceeded = await isDone();
      // Checked first: losing the lease also deletes the request, which would look like success.
      const { lost } = this.#lease;
      if (lost.aborted) throw new ClusterError("not-ready", "the gateway lost the nodes");
      if (hasSucceeded) break;
      if (signal.aborted) throw new ClusterError("not-ready", "the gateway is stopping");
      stopTimeoutMs ??= await this.#read(STOP_TIMEOUTS + id);
      const limitMs = stopTimeoutMs ?? (extendedMs ??= await this.#read(EXTENDED_STOPS + id));
      const waitMs = this.#options.waitMs + Number(limitMs ?? 0);
      if (this.#clock.now() >= startMs + waitMs) {
        const { reason = "check its log, and that something restarts it" } =
          this.#target.stateOf(id);
        throw new ClusterError("not-ready", `${id} ${problem} in ${waitMs / 1_000} s: ${reason}`);
      }
      await pause(this.#clock, POLL_INTERVAL_MS, [signal]);
    }
    const cut = await this.#read(CUT_STOPS + id);
    if (cut && stopTimeoutMs !== undefined) this.#overruns.push(cut);
    else if (cut) this.#options.warn?.(cut);
  }

  async #read(key: string): Promise<string | undefined> {
    const entry = await this.#coordination.get(key).catch(() => undefined);
    return entry && utf8(entry.value);
  }
}

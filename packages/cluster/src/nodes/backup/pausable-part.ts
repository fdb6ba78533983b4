/**
 * The side of a process in the protocol of `restore-marker.ts`. A working process holds a leased
 * `WORKING` key, which it can write only while `RESTORE_MARKER` is absent. A restore writes that
 * marker, and then waits until those keys are gone.
 */
import { KvError, type KvLease, put, version } from "@quorate/kv";
import { pause, systemClock } from "@quorate/runtime";
import { hooksOf, type SupervisedProgram } from "../../supervisor/supervised-program.ts";
import type { JoinedCluster, Part } from "../joined-cluster.ts";
import { putAside } from "../put-aside.ts";
import { RESTORE_MARKER, RESTORED, RETRY_INTERVAL_MS, WORKING } from "./restore-marker.ts";

/** A restore waits this long for a process that was killed. */
const WORKING_TTL_SECONDS = 10;
const POLL_INTERVAL_MS = 1_000;
/** The lease expires on its own if it cannot be revoked within this time. */
const REVOKE_TIMEOUT_MS = 1_000;

/**
 * Stops a part while a backup is restored into its cluster, and starts it again afterwards in the
 * same process, with an empty directory. After a failed restore, the part stays stopped.
 */
export function pauseDuringRestore<S>(part: Part<S>): Part<S> {
  return async (cluster) => {
    const pausable = new PausablePart(part, cluster);
    await pausable.start();
    return pausable;
  };
}

class PausablePart<S> implements SupervisedProgram {
  readonly #part: Part<S>;
  readonly #cluster: JoinedCluster<S>;
  readonly #stopping = new AbortController();
  #program: SupervisedProgram | undefined;
  #lease: KvLease | undefined;
  #polling: Promise<void> | undefined;

  constructor(part: Part<S>, cluster: JoinedCluster<S>) {
    this.#part = part;
    this.#cluster = cluster;
  }

  /** Resolves when the part runs, or is known to be paused. */
  async start(): Promise<void> {
    while (!(await this.#update())) await pause(systemClock, RETRY_INTERVAL_MS, []);
    this.#polling = this.#poll().catch(this.#cluster.fail);
  }

  onMessage(message: unknown): void {
    hooksOf(this.#program ?? {}).onMessage?.(message);
  }

  onRequest(request: unknown): unknown {
    const { onRequest } = hooksOf(this.#program ?? {});
    if (onRequest) return onRequest(request);
    throw new Error(`${this.#cluster.id} is paused for a restore, or handles no requests`);
  }

  async drain(): Promise<void> {
    await this.#program?.drain?.();
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    await this.#polling;
    await this.#pause();
  }

  async #poll(): Promise<void> {
    const { signal } = this.#stopping;
    for (;;) {
      await pause(systemClock, POLL_INTERVAL_MS, [signal]);
      if (signal.aborted) return;
      await this.#update();
    }
  }

  /** Starts or stops the part. Returns false, and changes nothing, if the store is unreachable. */
  async #update(): Promise<boolean> {
    const mayWork = await this.#mayWork().catch((error: unknown) => {
      if (error instanceof KvError || this.#stopping.signal.aborted) return undefined;
      throw error;
    });
    if (mayWork === undefined) return false;
    if (mayWork) this.#program ??= await this.#part(this.#cluster);
    else await this.#pause();
    return true;
  }

  /**
   * Returns true if this process holds its `WORKING` key, false if a restore is marked, and
   * undefined if a write was not confirmed.
   */
  async #mayWork(): Promise<boolean | undefined> {
    const { id, coordination } = this.#cluster;
    const { signal } = this.#stopping;
    if (await coordination.get(RESTORE_MARKER, { signal })) return false;
    if (this.#program && this.#lease?.lost.aborted === false) return true;
    if (this.#lease?.lost.aborted !== false) {
      this.#lease = await coordination.grantLease({ ttlSeconds: WORKING_TTL_SECONDS, signal });
    }
    const outcome = await coordination.transaction(
      {
        compares: [version(RESTORE_MARKER, "=", 0)],
        success: [put(WORKING + id, "", { lease: this.#lease.id })],
        failure: [],
      },
      { signal },
    );
    if (outcome.kind === "committed" && !outcome.result.succeeded) return false;
    let isReady = false;
    try {
      isReady = outcome.kind === "committed" && (await this.#renewDirectory());
    } finally {
      // Without a lease, the next attempt checks everything again.
      if (!isReady) await this.#release();
    }
    return isReady || undefined;
  }

  /** Moves a directory from before a restore aside. Returns false if that was not recorded. */
  async #renewDirectory(): Promise<boolean> {
    const { id, directory, coordination, warn } = this.#cluster;
    const options = { signal: this.#stopping.signal };
    const restored = await coordination.get(RESTORED, options);
    if (!restored) return true;
    const renewed = await coordination.get(`${RESTORED}/${id}`, options);
    if (renewed && renewed.modRevision > restored.modRevision) return true;
    // The part still runs if its lease expired, so that the restore did not wait for it.
    await this.#stopProgram();
    for (const path of await putAside(directory, "before-restore")) {
      warn(
        `a backup was restored, so ${id} starts with an empty directory; the old one is ${path}`,
      );
    }
    return (await coordination.put(`${RESTORED}/${id}`, "", options)).kind === "committed";
  }

  async #pause(): Promise<void> {
    await this.#stopProgram();
    await this.#release();
  }

  async #stopProgram(): Promise<void> {
    const program = this.#program;
    this.#program = undefined;
    await program?.stop();
  }

  async #release(): Promise<void> {
    const lease = this.#lease;
    this.#lease = undefined;
    await lease?.revoke({ timeoutMs: REVOKE_TIMEOUT_MS });
  }
}

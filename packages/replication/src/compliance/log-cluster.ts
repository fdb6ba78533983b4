import type { Outcome } from "../outcome.ts";
import type { ReplicatedLog } from "../replicated-log.ts";
import type { SessionOptions } from "../session-options.ts";
import type { Ledger } from "./ledger.ts";

/** A cluster into which the suite injects faults. */
export interface LogCluster {
  readonly members: readonly LogMember[];
  /** Partitions a node from all others, in both directions. */
  isolate(name: string): void;
  /** Removes all partitions. */
  heal(): void;
  /** Advances the cluster's time. A virtual clock makes the suite fast and repeatable. */
  pass(ms: number): Promise<void>;
  /** Stops all nodes that are still running. */
  stop(): Promise<void>;
}

export interface LogMember {
  readonly name: string;
  readonly log: ReplicatedLog<Ledger>;
  stop(): Promise<void>;
}

/** The configuration that the suite requests. */
export interface LogClusterOptions {
  readonly size: number;
  readonly createMachine: () => Ledger;
  readonly sessions: SessionOptions;
  /** A larger command must be rejected as `too-large`. */
  readonly maxCommandBytes: number;
}

/** Starts a cluster. Its nodes must elect a leader within a few seconds of the cluster's time. */
export type LogClusterFactory = (options: LogClusterOptions) => Promise<LogCluster>;

/** Time advances in steps of this size. A wait fails after `MAX_STEPS` of them. */
const STEP_MS = 10;
const MAX_STEPS = 3_000;

/** Wraps a cluster with the helpers that the tests use. */
export class ClusterUnderTest {
  readonly cluster: LogCluster;

  constructor(cluster: LogCluster) {
    this.cluster = cluster;
  }

  get members(): readonly LogMember[] {
    return this.cluster.members;
  }

  /** Waits for a leader that a quorum follows, and returns it. */
  async leader(except?: LogMember): Promise<LogMember> {
    const findLeader = (): LogMember | undefined =>
      this.members.find((member) => member !== except && this.#leads(member));
    await this.until(() => findLeader() !== undefined);
    return findLeader()!;
  }

  followers(leader: LogMember): readonly LogMember[] {
    return this.members.filter((member) => member !== leader);
  }

  async until(holds: () => boolean): Promise<void> {
    for (let step = 0; !holds(); step++) {
      if (step > MAX_STEPS) throw new Error(`timed out waiting for ${String(holds)}`);
      await this.cluster.pass(STEP_MS);
    }
  }

  /** Advances time until `promise` settles. */
  async settled<T>(promise: Promise<T>): Promise<T> {
    let isSettled = false;
    const settle = (): void => {
      isSettled = true;
    };
    promise.then(settle, settle);
    await this.until(() => isSettled);
    return promise;
  }

  /** Advances time until `promise` settles, and returns the error that it rejects with. */
  async failure(promise: Promise<unknown>): Promise<unknown> {
    try {
      return `expected a rejection, but got ${JSON.stringify(await this.settled(promise))}`;
    } catch (error) {
      return error;
    }
  }

  propose(member: LogMember, text: string): Promise<Outcome> {
    return this.settled(member.log.propose(new TextEncoder().encode(text)));
  }

  /** Returns the lines that a node has applied. */
  async lines(member: LogMember): Promise<readonly string[]> {
    const { value } = await member.log.read(({ lines }) => [...lines], { consistency: "stale" });
    return value;
  }

  #leads({ name, log }: LogMember): boolean {
    const { role, term } = log.status();
    const followers = this.members.filter((member) => {
      const status = member.log.status();
      return status.leader === name && status.term === term;
    });
    return role === "leader" && followers.length > this.members.length / 2;
  }
}

export function textOf(result: Uint8Array): string {
  return new TextDecoder().decode(result);
}

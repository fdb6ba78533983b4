import type { StateMachine } from "@quorate/replication";
import type {
  FailureDetector,
  MemberStatus,
  ReconfigurableNode,
} from "@quorate/replication/driver";
import type { Clock, Random } from "@quorate/runtime";
import type { Transport } from "@quorate/transport";
import type { RaftStorage } from "../storage/raft-storage.ts";

/** What a node needs from outside. */
export interface RaftDependencies<S extends StateMachine> {
  /** Names this node. The caller starts it before the node, and stops it after. */
  readonly transport: Transport;
  /** Empty when the node starts; the node fills it from its snapshot and log. */
  readonly machine: S;
  /** @default a `WalStorage` in `directory`, on the system's file system */
  readonly storage?: RaftStorage;
  /** @default systemClock */
  readonly clock?: Clock;
  /** @default systemRandom */
  readonly random?: Random;
  /**
   * One for all groups of this process. With it, a group without work sends nothing and has no timer.
   *
   * @default none: each group has its own heartbeats
   */
  readonly failureDetector?: Pick<FailureDetector, "watch">;
}

/** One member of a Raft cluster. */
export interface RaftNode<S extends StateMachine> extends ReconfigurableNode<S, RaftStatus> {
  /**
   * Lets another voter, whose data is gone for good, come back with an empty directory. Safe only while it
   * is down and all others have everything that was committed, none of which leads since before the loss:
   * its vote could otherwise cost acknowledged commands. To be called on each other voter. Resolves when
   * it is durable.
   */
  admitWithoutData(node: string): Promise<void>;
}

export interface RaftStatus extends MemberStatus {
  readonly votedFor: string | undefined;
}

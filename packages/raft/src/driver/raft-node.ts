import type { StateMachine } from "@quorate/replication";
import type { FailureDetector, SharedTicker } from "@quorate/replication/internal";
import type { MemberStatus, ReconfigurableNode } from "@quorate/replication/driver";
import type { Clock, Random } from "@quorate/runtime";
import type { Transport } from "@quorate/transport";
import type { RaftStorage } from "../storage/raft-storage.ts";

/** The dependencies of a Raft node. */
export interface RaftDependencies<S extends StateMachine> {
  /** Determines the node's name. Start it before the node and stop it afterwards. */
  readonly transport: Transport;
  /** Must be in its initial state. The node fills it from its snapshot and log. */
  readonly machine: S;
  /** @default a `WalStorage` in `directory`, on the system's file system */
  readonly storage?: RaftStorage;
  /** @default systemClock */
  readonly clock?: Clock;
  /** @default systemRandom */
  readonly random?: Random;
  /**
   * A failure detector shared by all groups of this process. With it, an idle group sends no
   * messages and has no timer.
   *
   * @default none, so each group sends its own heartbeats
   * @internal
   */
  readonly failureDetector?: Pick<FailureDetector, "watch">;
  /** The timer that all groups of this process share. @internal */
  readonly ticker?: SharedTicker;
}

/** One member of a Raft cluster. */
export interface RaftNode<S extends StateMachine> extends ReconfigurableNode<S, RaftStatus> {
  /**
   * Allows a voter that has permanently lost its data to return with an empty directory. Call it on
   * every other voter. Resolves when the permission is durable.
   *
   * This is safe only if that voter is down, all other voters have every committed entry, and none
   * of them has been leader since before the loss. Otherwise its vote can lose acknowledged
   * commands. While the cluster has a quorum, prefer removing the node and adding it again.
   */
  admitWithoutData(node: string): Promise<void>;
}

export interface RaftStatus extends MemberStatus {
  readonly votedFor: string | undefined;
  /** Set on a leader that the previous one chose. @internal */
  readonly leadsByTransfer?: true;
}

import type { StateMachine } from "@quorate/replication";
import type { MemberStatus, ReconfigurableNode } from "@quorate/replication/driver";
import type { Clock, Random } from "@quorate/runtime";
import type { Transport } from "@quorate/transport";
import type { PaxosLogStorage } from "../storage/paxos-log-storage.ts";

/** The collaborators of a Multi-Paxos node. */
export interface PaxosLogDependencies<S extends StateMachine> {
  /** Its `nodeId` is this node's name. Start it before the node, and stop it after the node. */
  readonly transport: Transport;
  /** Must be empty when the node starts. The node fills it from its snapshot and log. */
  readonly machine: S;
  /** @default a `LogWalStorage` in `directory`, on the real file system */
  readonly storage?: PaxosLogStorage;
  /** @default systemClock */
  readonly clock?: Clock;
  /** @default systemRandom */
  readonly random?: Random;
}

/**
 * A member of a cluster that replicates a log with Multi-Paxos.
 *
 * A membership change is decided as a log entry and takes effect `window` slots later. It is
 * `committed` once a quorum of the new voters knows that it is in effect. `reconfigure({ add })`
 * also readmits a voter that lost its data.
 */
export interface PaxosLogNode<S extends StateMachine> extends ReconfigurableNode<
  S,
  PaxosLogStatus
> {}

export interface PaxosLogStatus extends MemberStatus {
  /** The promised ballot, as round and node name: `7.ada`. */
  readonly ballot: string;
}

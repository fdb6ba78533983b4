import type { Clock, FileSystem, Random } from "@quorate/runtime";
import type { Transport } from "@quorate/transport";
import type { NodeOptions } from "../driver/node-options.ts";
import type { ReconfigurableNode } from "../driver/reconfigurable-log.ts";
import type { StateMachine } from "../state-machine.ts";

/**
 * A consensus algorithm that `startMember` can run: `raftConsensus` from `@quorate/raft`,
 * `paxosConsensus` from `@quorate/paxos/log`, or `zabConsensus` from `@quorate/zab`.
 */
export interface Consensus {
  /** Stored in the data directory and compared between nodes, so it must never change. */
  readonly name: string;
  /** Creates a node without starting it. Must not touch the disk. @internal */
  createNode<S extends StateMachine>(
    options: ConsensusOptions,
    dependencies: ConsensusDependencies<S>,
  ): ReconfigurableNode<S>;
}

/** Options for `Consensus.createNode`. */
export interface ConsensusOptions {
  readonly directory: string;
  /** The voters that created the cluster. The same on every node, at every start. */
  readonly initialVoters: readonly string[];
  /** Set if the node was not an initial voter, or has been wiped since. */
  readonly joined?: {
    /** The other voters at the time the node joined. The same at every start. */
    readonly voters: readonly string[];
    /** Whether the join has finished. If so, an empty log means that data was lost. */
    readonly isComplete: boolean;
  };
  readonly log: NodeOptions;
}

/** Dependencies for `Consensus.createNode`. */
export interface ConsensusDependencies<S extends StateMachine> {
  readonly transport: Transport;
  readonly machine: S;
  readonly clock: Clock;
  readonly random: Random;
  readonly fileSystem: FileSystem;
}

import {
  bytesInMemory,
  ReconfigurableLog,
  STATE_MACHINE_RULE,
  validate,
} from "@quorate/replication/internal";
import type { StateMachine } from "@quorate/replication";
import { systemClock, systemRandom } from "@quorate/runtime";
import { is, type OptionRules, required } from "@quorate/runtime/options/internal";
import { MAX_VOTERS, type RaftOptions, validated } from "../options.ts";
import { WalStorage } from "../storage/wal-storage.ts";
import { raftAlgorithm } from "./raft-algorithm.ts";
import type { RaftDependencies, RaftNode } from "./raft-node.ts";

export const DEPENDENCY_RULES: OptionRules<RaftDependencies<StateMachine>> = {
  transport: required(is.transport("send", "request", "onMessage", "onRequest")),
  machine: required(STATE_MACHINE_RULE),
  storage: is.object("a RaftStorage", ["load", "persist", "compact", "close"]),
  clock: is.clock(),
  random: is.random("next", "fork"),
  failureDetector: is.object("a FailureDetector", ["watch"]),
  ticker: is.object("a SharedTicker", ["start"]),
};

/**
 * Creates a Raft node. Call `start` to join the cluster.
 *
 * @throws {ReplicationError} `invalid-option`.
 */
export function createRaftNode<S extends StateMachine>(
  options: RaftOptions,
  dependencies: RaftDependencies<S>,
): RaftNode<S> {
  validate.options<RaftDependencies<StateMachine>>(
    "createRaftNode",
    dependencies,
    DEPENDENCY_RULES,
  );
  const { transport, machine, clock = systemClock, random = systemRandom } = dependencies;
  const { failureDetector, ticker } = dependencies;
  const { nodeId } = transport;
  const all = validated(options, transport);
  const { directory, voters } = all;
  const storage = dependencies.storage ?? new WalStorage({ directory, nodeId, voters });
  const maxLogBytesInMemory = bytesInMemory(storage, all);
  const parts = { transport, machine, storage, clock, random, failureDetector, ticker };
  const quiesces = failureDetector !== undefined;
  return new ReconfigurableLog(
    all,
    parts,
    raftAlgorithm(nodeId, { ...all, maxLogBytesInMemory, quiesces }),
    MAX_VOTERS,
  );
}

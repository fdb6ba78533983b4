import type { StateMachine } from "@quorate/replication";
import { bytesInMemory, ReconfigurableLog } from "@quorate/replication/internal";
import { systemClock, systemRandom } from "@quorate/runtime";
import { LogWalStorage } from "../storage/log-wal-storage.ts";
import { MAX_VOTERS, type PaxosLogOptions, validated, validatedDependencies } from "./options.ts";
import { paxosLogAlgorithm } from "./paxos-log-algorithm.ts";
import type { PaxosLogDependencies, PaxosLogNode } from "./paxos-log-node.ts";

/**
 * Creates a Multi-Paxos node. Call `start` to open its data and join the cluster.
 *
 * @throws {ReplicationError} `invalid-option` if an option or dependency is invalid.
 */
export function createPaxosLog<S extends StateMachine>(
  options: PaxosLogOptions,
  dependencies: PaxosLogDependencies<S>,
): PaxosLogNode<S> {
  const {
    transport,
    machine,
    clock = systemClock,
    random = systemRandom,
  } = validatedDependencies(dependencies);
  const { nodeId } = transport;
  const all = validated(options, transport);
  const { directory, voters, window, bootstrap } = all;
  const storage =
    dependencies.storage ?? new LogWalStorage({ directory, nodeId, voters, window, bootstrap });
  const maxLogBytesInMemory = bytesInMemory(storage, all);
  const parts = { transport, machine, storage, clock, random };
  return new ReconfigurableLog(
    all,
    parts,
    paxosLogAlgorithm(nodeId, { ...all, maxLogBytesInMemory }),
    MAX_VOTERS,
  );
}

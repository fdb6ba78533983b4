import type { RaftNode } from "@quorate/raft";
import { VersionGate } from "@quorate/replication/internal";
import type { Clock } from "@quorate/runtime";
import type { Transport } from "@quorate/transport";
import { COMMAND_VERSIONS } from "../core/command-versions.ts";
import { packCommand, type QueueMachine } from "../storage/queue-machine.ts";

/** Creates the gate of the queue called `name`. Call this before the log starts. */
export function createVersionGate(
  log: RaftNode<QueueMachine>,
  name: string,
  { transport, clock }: { readonly transport: Transport; readonly clock: Clock },
): VersionGate {
  return new VersionGate({
    log,
    transport,
    clock,
    versions: COMMAND_VERSIONS,
    protocol: `quorate/queue-ver/1/${name}`,
    record: {
      agreed: () => log.machine.agreedVersion,
      isNew: () => log.machine.isNew,
      // Every command records its version. This one names no partition, so it has no other effect.
      propose: (version) =>
        log.propose(packCommand("dropBefore", 0, { key: "", offset: 0 }, version)),
    },
  });
}

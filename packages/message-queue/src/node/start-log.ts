/**
 * Starts a node's Raft log in one of two ways. A node with an address is a member, whose log is in
 * the data directory itself. A node with a name runs on a given transport, with its log in `log/`.
 */
import { createRaftNode, type RaftNode, type RaftOptions, WalStorage } from "@quorate/raft";
import { type Consensus, type Member, startMember } from "@quorate/replication/member";
import { ReplicationError } from "@quorate/replication";
import type { CleanupStack } from "@quorate/runtime/internal";
import { type Clock, type FileSystem, makeDurableDirectory, type Random } from "@quorate/runtime";
import { lockDataDirectory } from "@quorate/runtime/directory-lock/internal";
import { createMemoryNetwork, type Transport } from "@quorate/transport";
import { QueueError } from "../queue-error.ts";
import { DiskAlarms } from "../storage/disk-alarms.ts";
import { QueueMachine } from "../storage/queue-machine.ts";
import { Reserve } from "../storage/reserve.ts";
import type { MessageQueueDependencies, QueueSettings } from "./queue-options.ts";

/** Name of a node that has neither an address nor a transport. */
export const ONLY_NODE = "n1";
/** A follower that lags by up to this many checkpoints catches up from the log, not a snapshot. */
const CATCH_UP_CHECKPOINTS = 32;

interface Settings extends QueueSettings {
  readonly directory: string;
  readonly hasDisk: boolean;
}

interface Parts extends MessageQueueDependencies {
  readonly clock: Clock;
  readonly random: Random;
  readonly fileSystem: FileSystem;
  /** Receives everything that the node must release. */
  readonly cleanup: CleanupStack;
  readonly beforeStart: (raft: RaftNode<QueueMachine>, transport: Transport) => void;
}

/** Resolves to the member, if the node is one. */
export async function startLog(
  settings: Settings,
  parts: Parts,
): Promise<Member<QueueMachine> | undefined> {
  const { directory } = settings;
  const { fileSystem, cleanup } = parts;
  await makeDurableDirectory(fileSystem, directory);
  const lock = await lockDataDirectory(fileSystem, directory);
  cleanup.add(() => lock[Symbol.asyncDispose]());
  const names = await fileSystem.list(directory);
  const isMember = names.includes("member.json");
  if (isMember && !settings.member) {
    throw new ReplicationError(
      "wrong-directory",
      `${directory} belongs to a node with an address. Start it with the same listen option`,
    );
  }
  // `log` without `hard-state` is the directory of a named node. With both, it belongs to a member
  // that has lost `member.json`, which `startMember` reports.
  if (!isMember && settings.member && names.includes("log") && !names.includes("hard-state")) {
    throw new ReplicationError(
      "wrong-directory",
      `${directory} belongs to a node that was created without listen, and it keeps its name. ` +
        "Start it without listen, peers and join. To change to addresses, restore a backup into nodes with empty directories",
    );
  }
  if (settings.member) return startAsMember(settings, parts);
  await startNamed(settings, parts);
  return undefined;
}

async function startAsMember(settings: Settings, parts: Parts): Promise<Member<QueueMachine>> {
  const { clock, random, fileSystem, createTransport } = parts;
  // A member that joins again replaces its Raft node.
  let current: RaftNode<QueueMachine>;
  let stop: () => Promise<unknown>;
  const createNode: Consensus["createNode"] = ({ directory, initialVoters, joined, log }, env) => {
    const options = {
      ...settings.raft,
      ...log,
      directory,
      voters: joined?.voters ?? initialVoters,
      ...(joined && { bootstrap: !joined.isComplete }),
    };
    const machine = env.machine as unknown as QueueMachine;
    current = createLog(settings, options, { ...env, machine }, CATCH_UP_CHECKPOINTS);
    return current as never;
  };
  const { readLeases: _readLeases, group: _group, ...log } = settings.raft;
  const member = await startMember<QueueMachine>(
    { ...settings.member, directory: settings.directory, log },
    {
      clock,
      random,
      fileSystem,
      createTransport,
      consensus: { name: "raft", createNode },
      machine: (transport) => openMachine(settings, parts, transport),
      beforeStart(raft, transport) {
        // On a full disk, only stopping the machine ends Raft's wait for a checkpoint.
        stop = () => Promise.allSettled([raft.stop(), raft.machine.stop()]);
        const admitWithoutData = (node: string): Promise<void> => current.admitWithoutData(node);
        const node = Object.assign(raft, { admitWithoutData }) as RaftNode<QueueMachine>;
        parts.beforeStart(node, transport);
      },
      beforeStop: () => stop(),
    },
  );
  parts.cleanup.add(() => member.stop());
  return member;
}

async function startNamed(settings: Settings, parts: Parts): Promise<void> {
  const { clock, random } = parts;
  const { transport = createMemoryNetwork({}, { clock }).transport(ONLY_NODE) } = parts;
  if (!parts.transport) {
    await transport.start();
    parts.cleanup.add(() => transport.stop());
  }
  const { name, directory, voters = [transport.nodeId] } = settings;
  const raft = createLog(
    settings,
    { ...settings.raft, directory: `${directory}/log`, voters, group: name },
    { transport, clock, random, machine: await openMachine(settings, parts, transport) },
    voters.length === 1 ? 1 : CATCH_UP_CHECKPOINTS,
  );
  parts.beforeStart(raft, transport);
  await raft.start();
}

async function openMachine(
  { name, directory, hasDisk, segmentBytes }: Settings,
  { fileSystem, clock }: Parts,
  transport: Transport,
): Promise<QueueMachine> {
  const reserve = await Reserve.open(fileSystem, hasDisk ? `${directory}/reserve` : undefined);
  return QueueMachine.open({
    directory: `${directory}/topics`,
    segmentBytes,
    fileSystem,
    clock,
    reserve,
    alarms: new DiskAlarms(name, reserve, { transport, clock }),
  }).catch((error: unknown) => {
    if (!(error instanceof QueueError) || error.code !== "damaged") throw error;
    const advice =
      `To start this node without its data and add it to its queue again, empty ${directory}. ` +
      "Do not delete the old files until you have checked the data of the other nodes";
    throw new QueueError("damaged", `${error.message}. ${advice}`, { cause: error });
  });
}

/** The log writes through the reserve, so that it can still record deletions on a full disk. */
function createLog(
  { checkpointBytes }: Settings,
  options: RaftOptions,
  env: { transport: Transport; machine: QueueMachine; clock: Clock; random: Random },
  catchUpCheckpoints: number,
): RaftNode<QueueMachine> {
  const { transport, machine, clock, random } = env;
  const { reserve } = machine.options;
  const owner = { directory: options.directory, voters: options.voters, nodeId: transport.nodeId };
  const files = new WalStorage(
    { ...owner, segmentBytes: Math.max(16_384, checkpointBytes) },
    reserve.fileSystemFor("log"),
    random,
  );
  const storage = Object.assign(files, { isLowOnSpace: () => reserve.isLow });
  return createRaftNode(
    {
      ...options,
      snapshotAfterBytes: checkpointBytes,
      maxLogBytesInMemory: checkpointBytes,
      catchUpEntries: 1_000_000,
      catchUpBytes: checkpointBytes * catchUpCheckpoints,
    },
    { transport, machine, clock, random, storage },
  );
}

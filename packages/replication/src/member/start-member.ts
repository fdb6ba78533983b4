import { CleanupStack, usesSystemPaths } from "@quorate/runtime/internal";
import {
  type FileSystem,
  makeDurableDirectory,
  systemClock,
  systemFileSystem,
  systemRandom,
} from "@quorate/runtime";
import { lockDirectory } from "@quorate/runtime/directory-lock";
import { is, type OptionRules, required } from "@quorate/runtime/options/internal";
import { outsideTraces } from "@quorate/runtime/tracing/internal";
import type { Transport } from "@quorate/transport";
import { parseAddress } from "@quorate/transport/tcp";
import { withDirectoryAdvice } from "../driver/directory-advice.ts";
import { requireThat } from "../driver/node-options.ts";
import type { ReconfigurableNode } from "../driver/reconfigurable-log.ts";
import { stateWithoutLog } from "../driver/state-origin.ts";
import { validate } from "../replication-error.ts";
import { hasAppliedEntries } from "../sessioned-state-machine.ts";
import { STATE_MACHINE_RULE, type StateMachine } from "../state-machine.ts";
import type { Consensus } from "./consensus.ts";
import { Contacts } from "./contacts.ts";
import { seedsOf } from "./join.ts";
import { Lifecycle } from "./lifecycle.ts";
import { type Member, RunningMember, stoppedError } from "./member.ts";
import { LOCAL_ADDRESS } from "../identity/member-address.ts";
import {
  MEMBER_DEPENDENCY_RULES,
  MEMBER_OPTION_RULES,
  type MemberDependencies,
  type MemberOptions,
  type MemberSettings,
  memberSettings,
} from "./member-options.ts";
import {
  hasLogFiles,
  type MemberRecord,
  readRecord,
  requireUsable,
  writeRecord,
} from "../identity/member-record.ts";
import { createMemberTransport, withChosenPort } from "./member-transport.ts";
import { serveChanges } from "./serve-changes.ts";

/** The algorithm and the state machine that a member runs, and optional dependencies. */
export interface MemberParts<S extends StateMachine> extends MemberDependencies {
  readonly consensus: Consensus;
  /**
   * Must be empty, unless it is durable. The node fills it from its snapshot and log. A function is
   * called once the directory is locked and known to be this node's, before the transport starts.
   */
  readonly machine: S | ((transport: Transport) => Promise<S>);
  /** Called before the log starts, to subscribe to it or to serve other protocols. */
  readonly beforeStart?: ((log: ReconfigurableNode<S>, transport: Transport) => void) | undefined;
  /**
   * Called and awaited once, before the log stops: on `stop`, on removal, or if the start fails
   * after `beforeStart`.
   */
  readonly beforeStop?: (() => unknown) | undefined;
}

const PART_RULES: OptionRules<MemberParts<StateMachine>> = {
  ...MEMBER_DEPENDENCY_RULES,
  consensus: required(is.object("raftConsensus, paxosConsensus or zabConsensus", ["createNode"])),
  machine: required({
    ...STATE_MACHINE_RULE,
    // A class is a function too, but it is a missing `new`.
    accepts: (value) =>
      typeof value === "function" ? !value.prototype?.restore : STATE_MACHINE_RULE.accepts(value),
  }),
  beforeStart: is.function,
  beforeStop: is.function,
};

/** Interval and timeout of membership polls, unless `log.electionTimeoutMs` is longer. */
const POLL_MS = 1_000;

/**
 * Starts a node. With `peers` or with existing data, it resolves without waiting for a quorum. With
 * `join`, it resolves once the node is a member. A failed start releases the port and the
 * directory.
 *
 * @throws {ReplicationError} `invalid-option`; `wrong-directory` if the data belongs to another
 * address or algorithm, to a removed node, or to a node of the low-level API, or if its parts do not
 * belong together; `unavailable` if a join times out; `outcome-unknown` if it may still take
 * effect; `damaged`; `data-lost`.
 * `invalid-option` also means that the peers disagree about their list, or that the cluster runs
 * another algorithm.
 * @throws {TransportError} `address-in-use`; `refused` if the nodes in `join` reject the handshake.
 * @throws {FileSystemError} `in-use` if another node is using the directory.
 */
export function startMember<S extends StateMachine>(
  options: MemberOptions,
  parts: MemberParts<S>,
): Promise<Member<S>> {
  return startRunningMember(options, parts);
}

/** Same as `startMember`, with the methods that only this package uses. */
export async function startRunningMember<S extends StateMachine>(
  options: MemberOptions,
  parts: MemberParts<S>,
): Promise<RunningMember<S>> {
  const [given, checked] = validate.withDependencies(
    "startMember",
    options,
    MEMBER_OPTION_RULES,
    parts,
    PART_RULES,
  );
  const settings = memberSettings(given);
  requireThat(
    !checked.createTransport || settings.listen?.port !== 0,
    "listen needs a fixed port when createTransport is set, not port 0",
  );
  const cleanup = new CleanupStack();
  try {
    return await outsideTraces(() => start(settings, checked, cleanup));
  } catch (error) {
    await cleanup.run().catch(() => {});
    const { machine } = checked;
    // The errors already name `directory`, but not the one of a durable machine.
    const isDurable = typeof machine !== "function" && machine.durable;
    throw isDurable ? withDirectoryAdvice(error, settings.directory, machine) : error;
  }
}

async function start<S extends StateMachine>(
  requested: MemberSettings,
  parts: MemberParts<S>,
  cleanup: CleanupStack,
): Promise<RunningMember<S>> {
  const { consensus, clock = systemClock, random = systemRandom } = parts;
  const { fileSystem = systemFileSystem } = parts;
  const { settings, stored } = await openDirectory(requested, consensus, fileSystem, cleanup);
  const { address, directory } = settings;
  const saveRecord = recordSaver(fileSystem, directory, cleanup);
  const transport =
    parts.createTransport?.(address) ?? createMemberTransport(settings, { clock, random });
  cleanup.add(() => transport.stop());
  const machine =
    typeof parts.machine === "function" ? await parts.machine(transport) : parts.machine;
  // A durable state without its log may join a cluster, but must not create one.
  const mustJoin = !stored && hasAppliedEntries(machine);
  const intervalMs = Math.max(POLL_MS, settings.log.electionTimeoutMs ?? 0);
  const link = { transport, clock, contacts: new Contacts(transport, clock, intervalMs) };
  const stopping = new AbortController();
  const lifecycle = new Lifecycle({
    settings,
    algorithm: consensus.name,
    stored,
    link,
    intervalMs,
    signal: stopping.signal,
    createNode: (options, memberTransport) =>
      consensus.createNode(options, {
        transport: memberTransport,
        machine,
        clock,
        random,
        fileSystem,
      }),
    saveRecord: async (record) => {
      if (!mustJoin || record.joined) return saveRecord(record);
      throw withDirectoryAdvice(stateWithoutLog(machine), directory, machine);
    },
  });
  await transport.start();

  const { log } = lifecycle;
  cleanup.add(() => log.stop());
  parts.beforeStart?.(log, transport);
  cleanup.add(() => parts.beforeStop?.());
  cleanup.add(() => lifecycle.sendView());
  cleanup.add(() => stopping.abort(stoppedError(address)));
  serveChanges(transport, log, link.contacts, lifecycle.roles);
  await new Promise<void>((resolve, reject) => {
    // A join would otherwise run into its timeout, and not report the reason.
    const unsubscribe = log.onFailure((error) => {
      if (lifecycle.isJoining && error.code === "wrong-directory") reject(error);
    });
    void lifecycle.start().then(resolve, reject).finally(unsubscribe);
  });
  return new RunningMember({ link, lifecycle, directory, cleanup, stopping: stopping.signal });
}

/** Creates and locks the directory, reads its record, and settles the node's address. */
async function openDirectory(
  requested: MemberSettings,
  consensus: Consensus,
  fileSystem: FileSystem,
  cleanup: CleanupStack,
): Promise<{ settings: MemberSettings; stored: MemberRecord | undefined }> {
  const { directory } = requested;
  await makeDurableDirectory(fileSystem, directory);
  if (usesSystemPaths(fileSystem)) {
    const lock = await lockDirectory(directory, "member");
    cleanup.add(() => lock[Symbol.asyncDispose]());
  }
  const stored = await readRecord(fileSystem, directory);
  const hasPort = stored && stored.address !== LOCAL_ADDRESS;
  const previous = hasPort ? parseAddress(stored.address) : undefined;
  const settings = await withChosenPort(requested, previous);
  if (stored) requireUsable(stored, { ...settings, algorithm: consensus.name });
  // A record without a log counts as an empty directory. Otherwise the node would skip the steps
  // that remove its former self, and that keep empty nodes from creating a second cluster.
  const isFirstNode = hasPort && !stored.joined && stored.initialVoters.length === 1;
  const mayStartAgain = stored && (isFirstNode || seedsOf(settings).length > 0);
  const isEmpty = mayStartAgain && !(await hasLogFiles(fileSystem, directory));
  return { settings, stored: isEmpty ? undefined : stored };
}

/** Returns a function that stores the record. The directory stays locked until it has finished. */
function recordSaver(
  fileSystem: FileSystem,
  directory: string,
  cleanup: CleanupStack,
): (record: MemberRecord) => Promise<void> {
  let lastWrite = Promise.resolve();
  cleanup.add(() => lastWrite.catch(() => {}));
  return (record) => (lastWrite = writeRecord(fileSystem, directory, record));
}

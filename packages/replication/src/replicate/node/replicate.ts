import { type FileSystem, systemClock, systemFileSystem, systemRandom } from "@quorate/runtime";
import { is, type OptionRules } from "@quorate/runtime/options/internal";
import { outsideTraces } from "@quorate/runtime/tracing/internal";
import type { NetworkAddress } from "@quorate/transport/tcp";
import { DEFAULT_MAX_COMMAND_BYTES, requireThat } from "../../driver/node-options.ts";
import type { Consensus } from "../../member/consensus.ts";
import {
  MEMBER_DEPENDENCY_RULES,
  MEMBER_OPTION_RULES,
  type MemberDependencies,
  type MemberOptions,
} from "../../member/member-options.ts";
import { startRunningMember } from "../../member/start-member.ts";
import { validate } from "../../replication-error.ts";
import type { Replicated } from "../api/replicated.ts";
import {
  DEFAULT_KEEP_MS,
  HISTORY_OPTION_RULE,
  historyLimits,
  type HistoryOptions,
} from "../archive/history-options.ts";
import { removeHistory } from "../archive/leftovers.ts";
import { HISTORY_DIRECTORY } from "../archive/shelf.ts";
import { BACKUP_OPTIONS_RULE, type BackupOptions } from "../backups/backup-schedule.ts";
import { removeStagedFiles } from "../backups/staged-file.ts";
import {
  type Actions,
  type Definition,
  DEFINITION_RULES,
  type EventsOption,
  type QueriesOf,
  type StateOf,
  toProgram,
} from "../definition/definition.ts";
import { buildOf } from "../entries/code-digest.ts";
import { isDebuggable, type RunWithin } from "../rounds/watchdog.ts";
import { CLIENT_LIMITS_RULE, type ClientLimits } from "../server/client-server.ts";
import { PART_BYTES } from "../transfer/state-sender.ts";
import { ReplicatedNode } from "./replicated-node.ts";

/** The definition of the state, and where this node stores it and finds its cluster. */
export interface ReplicateOptions<
  State extends object,
  A extends Actions<State>,
  Address extends NetworkAddress = NetworkAddress,
>
  extends Definition<State, A>, MemberOptions<Address> {
  /** Time after which a call or a read times out, in milliseconds. @default 10_000 */
  readonly timeoutMs?: number | undefined;
  /**
   * Time after which a running action, or a client's query, is interrupted, in milliseconds. It does
   * not apply to `migrate`. With Infinity, nothing is interrupted. Give every node the same value.
   * Under `--inspect`, the default is Infinity.
   *
   * @default 60_000
   */
  readonly actionTimeoutMs?: number | undefined;
  /**
   * Size in bytes beyond which calls cannot grow the state. The lowest of all members applies.
   *
   * @default about a quarter of the heap
   */
  readonly quotaBytes?: number | undefined;
  /**
   * Whether the node serves the clients of `connect`, or its limits for them. Set it on all nodes.
   *
   * @default false
   */
  readonly serveClients?: boolean | ClientLimits | undefined;
  /**
   * Whether `readLocal` serves the state on this node's disk before the node has reached a majority.
   * That state has only committed calls, but may lack some that this node has acknowledged.
   *
   * @default false
   */
  readonly readLocalBeforeReady?: boolean | undefined;
  /**
   * A pause in the calls of this length gets a snapshot even if that exceeds the average of 40 kB per
   * second. Idle snapshots still take at most 2% of the time.
   *
   * @default Infinity
   */
  readonly snapshotAfterIdleMs?: number | undefined;
  /**
   * Makes the leader write verified backups at an interval, and the history as it grows. Set it on
   * all nodes.
   *
   * @default none
   */
  readonly backups?: BackupOptions | undefined;
  /**
   * Whether the nodes store every change, for `changes` and for going back, or its limits. The
   * history retains deleted data. Set it on all nodes.
   *
   * @default true with `backups`, and otherwise false
   */
  readonly history?: boolean | HistoryOptions | undefined;
  /**
   * Names this node's code in `status`, such as its commit.
   *
   * @default a checksum of the source text of the definition's functions
   */
  readonly build?: string | undefined;
  /**
   * A location of `backups`, or one file that ends in `.backup`. A new cluster serves nothing until
   * it has installed the newest state from there. It has no effect on a cluster that has a state.
   * Unlike the default, it also makes the cluster wait if the location is empty.
   *
   * @default `backups.to`
   */
  readonly restoreFrom?: string | undefined;
}

const RULES: OptionRules<ReplicateOptions<object, Actions<object>> & EventsOption> = {
  ...MEMBER_OPTION_RULES,
  ...DEFINITION_RULES,
  timeoutMs: is.number({ min: 1, max: 2 ** 31 - 1 }),
  actionTimeoutMs: is.either(is.number({ min: 1, max: 2 ** 31 - 1 }), is.oneOf(Infinity)),
  serveClients: { ...CLIENT_LIMITS_RULE, ...is.either(is.boolean, CLIENT_LIMITS_RULE) },
  quotaBytes: is.integer({ min: 1 }),
  readLocalBeforeReady: is.boolean,
  snapshotAfterIdleMs: is.either(is.number({ min: 0 }), is.oneOf(Infinity)),
  backups: BACKUP_OPTIONS_RULE,
  history: HISTORY_OPTION_RULE,
  build: is.nonEmptyString,
  restoreFrom: is.nonEmptyString,
};
const MIN_COMMAND_BYTES = 2 * PART_BYTES;

/**
 * Starts a node of a replicated state on the given algorithm. Applications call `replicate` of
 * `@quorate/raft` or `@quorate/paxos` instead.
 *
 * @param testing `backupFileSystem` is set for the nodes of a test cluster. They share one clock, and
 * write backups to another file system than their data. `runWithin` is set in a simulation.
 */
export async function replicateWith<
  State extends object,
  A extends Actions<State>,
  Q extends object = object,
>(
  consensus: Consensus,
  options: ReplicateOptions<State, A> & { readonly queries?: Q | undefined },
  dependencies?: MemberDependencies,
  testing?: { readonly backupFileSystem?: FileSystem; readonly runWithin?: RunWithin },
): Promise<Replicated<State, A, Q>> {
  const [checked, injected] = validate.withDependencies(
    "replicate",
    options,
    RULES,
    dependencies,
    MEMBER_DEPENDENCY_RULES,
  );
  // Only the result of `defineState` has `events` in its type.
  const given: typeof checked & EventsOption = checked;
  const { state, actions, queries, events, version, migrate, setUpTimers, ...nodeOptions } = given;
  const {
    keyRetentionMs,
    timeoutMs = 10_000,
    actionTimeoutMs = isDebuggable() ? Infinity : 60_000,
    serveClients = false,
    quotaBytes,
    readLocalBeforeReady = false,
    snapshotAfterIdleMs,
    backups,
    history = backups !== undefined,
    build,
    restoreFrom,
    ...memberOptions
  } = nodeOptions;
  const program = toProgram({
    state,
    actions,
    queries,
    events,
    version,
    migrate,
    keyRetentionMs,
    ...(setUpTimers && { setUpTimers }),
  });
  const clientLimits = serveClients === true ? {} : serveClients || undefined;
  const { maxCommandBytes = DEFAULT_MAX_COMMAND_BYTES } = memberOptions.log ?? {};
  requireThat(
    maxCommandBytes >= MIN_COMMAND_BYTES,
    `log.maxCommandBytes must be at least ${MIN_COMMAND_BYTES}, not ${maxCommandBytes}`,
  );
  const { clock = systemClock, random = systemRandom, fileSystem = systemFileSystem } = injected;
  // A snapshot writes the whole state, so the next one waits until the log has grown by the size of
  // the last.
  const log = { snapshotAfterPercent: 100, ...memberOptions.log };
  const settings = {
    program,
    timeoutMs,
    actionTimeoutMs,
    runWithin: testing?.runWithin,
    maxCommandBytes,
    quotaBytes,
    clientLimits,
    readLocalBeforeReady,
    snapshotAfterIdleMs,
    directory: memberOptions.directory,
    backups,
    restoreFrom,
    historyLimits: historyLimits(history),
    build: build ?? buildOf(program),
    clock,
    random,
    isClockShared: testing?.backupFileSystem !== undefined,
    fileSystem: testing?.backupFileSystem ?? fileSystem,
    dataFileSystem: fileSystem,
  };
  return outsideTraces(() =>
    ReplicatedNode.start<StateOf<State>, A, Q & QueriesOf<State>>(settings, async (machine) => {
      const member = await startRunningMember(
        { ...memberOptions, log },
        { ...injected, consensus, machine },
      );
      const { directory } = settings;
      const names = await fileSystem.list(directory).catch((): string[] => []);
      await removeStagedFiles(fileSystem, directory, names);
      if (!history && names.includes(HISTORY_DIRECTORY)) {
        // An option that is missing may have been forgotten, so the window stays.
        const upToMs = given.history === false ? Infinity : clock.wallTime() - DEFAULT_KEEP_MS;
        await removeHistory(fileSystem, directory, upToMs).catch(() => {});
      }
      return member;
    }),
  );
}

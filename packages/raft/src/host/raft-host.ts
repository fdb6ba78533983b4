import { ReplicationError, type StateMachine } from "@quorate/replication";
import {
  FailureDetector,
  namesIn,
  NODE_OPTION_RULES,
  requireThat,
  SharedTicker,
  validate,
} from "@quorate/replication/internal";
import {
  type Clock,
  type FileSystem,
  type Random,
  systemClock,
  systemFileSystem,
  systemRandom,
} from "@quorate/runtime";
import { is, type OptionRules, required, type Rule } from "@quorate/runtime/options/internal";
import { describeMetrics, type MetricTable } from "@quorate/runtime/metrics/internal";
import type { Transport } from "@quorate/transport";
import { createRaftNode, DEPENDENCY_RULES } from "../driver/create-raft-node.ts";
import type { RaftNode } from "../driver/raft-node.ts";
import { DIRECTORY_RULE, GROUP_OPTION_RULES, type RaftOptions } from "../options.ts";
import { SharedLog } from "./shared-log.ts";
import { removeSnapshots, SharedStorage } from "./shared-storage.ts";

const MIB = 1024 * 1024;

export interface RaftHostOptions {
  /** Data directory for all groups of this process, created if missing. */
  readonly directory: string;
  /**
   * Interval between heartbeats to each process that shares an idle group, in ms.
   *
   * @default 100
   */
  readonly heartbeatMs?: number;
  /**
   * Time without a heartbeat reply after which a process is suspected and its idle groups wake up,
   * in ms.
   *
   * @default 500
   */
  readonly suspectAfterMs?: number;
}

export interface RaftHostDependencies {
  /** Determines this process's name. Start it before the host and stop it afterwards. */
  readonly transport: Transport;
  /** @default systemClock */
  readonly clock?: Clock;
  /** @default systemRandom */
  readonly random?: Random;
  /** @default systemFileSystem */
  readonly fileSystem?: FileSystem;
}

/** Options of a node in a host. Two defaults are lower, because they apply to each group. */
export interface HostedNodeOptions extends Omit<RaftOptions, "directory"> {
  readonly group: string;
  /** @default 8_388_608 */
  readonly snapshotAfterBytes?: number;
  /** @default 1_048_576 */
  readonly maxLogBytesInMemory?: number;
}

/** Counts of the groups that have a running node in a host. */
export interface RaftHostMetrics {
  readonly groups: number;
  /** The groups that this host leads. */
  readonly ledGroups: number;
  /** The groups in which this host knows of no leader. */
  readonly leaderlessGroups: number;
}

const METRICS: MetricTable<RaftHostMetrics> = {
  groups: ["gauge", "Groups with a running node in this host."],
  ledGroups: ["gauge", "Groups that this host leads."],
  leaderlessGroups: ["gauge", "Groups in which this host knows of no leader."],
};

const HOST_RULES: OptionRules<RaftHostOptions> = {
  directory: DIRECTORY_RULE,
  heartbeatMs: is.positiveNumber,
  suspectAfterMs: is.positiveNumber,
};

const HOST_DEPENDENCY_RULES: OptionRules<RaftHostDependencies> = {
  transport: DEPENDENCY_RULES.transport,
  clock: DEPENDENCY_RULES.clock,
  random: DEPENDENCY_RULES.random,
  fileSystem: is.fileSystem("open", "list", "remove"),
};

/** A group's name is also the name of its snapshot directory. */
const GROUP_RULE: Rule = {
  expected: `${NODE_OPTION_RULES.group.expected}, other than "." and ".."`,
  accepts: (value) => NODE_OPTION_RULES.group.accepts(value) && value !== "." && value !== "..",
};

const HOSTED_NODE_RULES: OptionRules<HostedNodeOptions> = {
  ...GROUP_OPTION_RULES,
  group: required(GROUP_RULE),
};

/**
 * Runs many Raft groups in one process. The groups share a log, and therefore their disk writes. An
 * idle group sends no messages and has no timer, because the host monitors the other processes on
 * behalf of all groups.
 */
export class RaftHost implements AsyncDisposable {
  readonly #directory: string;
  readonly #dependencies: Required<RaftHostDependencies>;
  readonly #log: SharedLog;
  readonly #failureDetector: FailureDetector;
  readonly #ticker: SharedTicker;
  readonly #nodes = new Map<string, RaftNode<StateMachine>>();
  /** By group: resolves when its replaced nodes have stopped and its deletion has finished. */
  readonly #pending = new Map<string, Promise<void>>();
  /**
   * The first spelling of each group's name, keyed by its lower case. Detects groups that would
   * share a snapshot directory on a file system that ignores case.
   */
  readonly #spellings: Map<string, string>;
  #stopping: Promise<void> | undefined;

  private constructor(
    { directory, heartbeatMs = 100, suspectAfterMs = 500 }: RaftHostOptions,
    dependencies: Required<RaftHostDependencies>,
    log: SharedLog,
  ) {
    this.#directory = directory;
    this.#dependencies = dependencies;
    this.#log = log;
    this.#spellings = new Map(log.groups.map((group) => [group.toLowerCase(), group]));
    const timing = { intervalMs: heartbeatMs, suspectAfterMs };
    this.#failureDetector = new FailureDetector(dependencies, timing);
    this.#ticker = new SharedTicker(dependencies.clock);
  }

  /**
   * Opens the shared log, and finishes any deletion that a crash interrupted.
   *
   * @throws {ReplicationError} `invalid-option`, `damaged` or `storage-failed`.
   */
  static async open(
    options: RaftHostOptions,
    dependencies: RaftHostDependencies,
  ): Promise<RaftHost> {
    const [checked, given] = validate.withDependencies(
      "RaftHost.open",
      options,
      HOST_RULES,
      dependencies,
      HOST_DEPENDENCY_RULES,
    );
    const {
      transport,
      clock = systemClock,
      random = systemRandom,
      fileSystem = systemFileSystem,
    } = given;
    const log = await SharedLog.open(
      { directory: `${checked.directory}/log` },
      { fileSystem, random },
    );
    const host = new RaftHost(checked, { transport, clock, random, fileSystem }, log);
    try {
      for (const group of log.deletingGroups) await host.#deleteData(group);
    } catch (error) {
      await host.stop().catch(() => {}); // The first error is the informative one.
      throw error;
    }
    return host;
  }

  /** The groups that have data in this host, whether or not their nodes are running. */
  get groups(): readonly string[] {
    return this.#log.groups;
  }

  metrics(): RaftHostMetrics {
    const all = Array.from(this.#nodes.values(), (node) => node.status());
    const running = all.filter(({ role }) => role !== "stopped");
    const metrics = {
      groups: running.length,
      ledGroups: running.filter(({ role }) => role === "leader").length,
      leaderlessGroups: running.filter(({ leader }) => leader === undefined).length,
    };
    return describeMetrics(metrics, (writer) =>
      writer.table("quorate_raft_host", METRICS, metrics),
    );
  }

  /**
   * Creates this process's node of a group. Call `start` to join the group. A group has one node at
   * a time: creating another stops an earlier one that has not started yet.
   *
   * A group's name is also a directory name. On a file system that ignores case, a group whose name
   * differs from another's only in case fails to start with `invalid-option`.
   *
   * @throws {ReplicationError} `invalid-option`, also if the group has a running node; `stopped`.
   */
  createNode<S extends StateMachine>(options: HostedNodeOptions, machine: S): RaftNode<S> {
    const checked = validate.options("createNode", options, HOSTED_NODE_RULES);
    const { group, voters } = checked;
    this.#requireRunning();
    requireThat(
      (this.#nodes.get(group)?.status().role ?? "stopped") === "stopped",
      `group ${group} already has a running node in this host; stop it first`,
    );
    const { transport, clock, random, fileSystem } = this.#dependencies;
    const directory = this.#snapshotDirectory(group);
    const first = this.#spellings.getOrInsert(group.toLowerCase(), group);
    const whenFree = (): Promise<void> =>
      first === group ? free : free.then(() => this.#requireSeparateDirectories([first, group]));
    const owner = {
      group,
      voters,
      directory,
      nodeId: transport.nodeId,
      whenFree,
      hostDirectory: this.#directory,
    };
    const storage = new SharedStorage(owner, this.#log, fileSystem);
    const shared = { failureDetector: this.#failureDetector, ticker: this.#ticker };
    const node = createRaftNode(
      { snapshotAfterBytes: 8 * MIB, maxLogBytesInMemory: MIB, ...checked, directory },
      { transport, clock, random, machine, storage, ...shared },
    );
    const free = this.#retireNode(group, async () => {
      // An earlier `deleteGroup` may have failed halfway.
      if (this.#log.isDeleting(group)) await this.#deleteData(group);
    });
    this.#nodes.set(group, node);
    return node;
  }

  /**
   * Stops this process's node of a group and permanently deletes its log and snapshots. The
   * deletion is durable when the promise resolves, and a crash leaves the group either intact or
   * deleted. Does nothing if the group has neither records nor snapshots here.
   *
   * Other processes keep their replicas. To delete a whole group, call this on each of them. To
   * take only this process out, first remove it with `reconfigure`. A later node of the same name
   * starts empty, like any node whose directory was wiped.
   *
   * @throws {ReplicationError} `invalid-option`, `stopped`, or `storage-failed`, after which the
   * call can be repeated.
   */
  async deleteGroup(group: string): Promise<void> {
    validate.argument("group", group, GROUP_RULE);
    this.#requireRunning();
    await this.#retireNode(group, async () => {
      if (this.#log.has(group) || (await this.#hasLeftSnapshots(group)))
        await this.#deleteData(group);
      const key = group.toLowerCase();
      if (this.#spellings.get(key) === group && !this.#nodes.has(group))
        this.#spellings.delete(key);
    });
  }

  /** Stops all nodes and closes the log. */
  stop(): Promise<void> {
    this.#stopping ??= this.#stop();
    return this.#stopping;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  #requireRunning(): void {
    if (this.#stopping) throw new ReplicationError("stopped", "the RaftHost has stopped");
  }

  #snapshotDirectory(group: string): string {
    return `${this.#directory}/snapshots/${group}`;
  }

  /** On a file system that ignores case, the groups would load and delete each other's snapshots. */
  async #requireSeparateDirectories(groups: readonly string[]): Promise<void> {
    const { fileSystem } = this.#dependencies;
    for (const group of groups) await fileSystem.makeDirectory(this.#snapshotDirectory(group));
    const names = await fileSystem.list(`${this.#directory}/snapshots`);
    requireThat(
      groups.every((group) => names.includes(group)),
      `the groups ${groups.join(" and ")} differ only in case, which this file system ignores; use another name`,
    );
  }

  /** Stops a group's node, and runs `next` after that and after the group's earlier operations. */
  #retireNode(group: string, next: () => Promise<void>): Promise<void> {
    const earlier = [this.#pending.get(group), this.#nodes.get(group)?.stop()];
    this.#nodes.delete(group);
    const result = Promise.allSettled(earlier.filter((step) => step !== undefined)).then(next);
    const forget = (): void => {
      if (this.#pending.get(group) === pending) this.#pending.delete(group);
    };
    const pending = result.then(forget, forget);
    this.#pending.set(group, pending);
    return result;
  }

  /** Whether a group without records has snapshots, which happens if the log was lost. */
  async #hasLeftSnapshots(group: string): Promise<boolean> {
    const { fileSystem } = this.#dependencies;
    // On a file system that ignores case, the directory could be that of another group.
    const groups = await namesIn(`${this.#directory}/snapshots`, fileSystem);
    if (!groups.includes(group)) return false;
    return (await namesIn(this.#snapshotDirectory(group), fileSystem)).length > 0;
  }

  async #deleteData(group: string): Promise<void> {
    const directory = this.#snapshotDirectory(group);
    try {
      await this.#log.delete(group, () =>
        removeSnapshots(directory, this.#dependencies.fileSystem),
      );
    } catch (cause) {
      const message = `could not delete group ${group} from ${this.#directory}: ${String(cause)}`;
      throw new ReplicationError("storage-failed", message, { cause });
    }
  }

  async #stop(): Promise<void> {
    const stopping = [...this.#nodes.values()].map((node) => node.stop());
    // Close the log even if a node fails to stop, and report that failure afterwards.
    await Promise.allSettled([...stopping, ...this.#pending.values()]);
    this.#failureDetector.stop();
    await this.#log.close();
    await Promise.all(stopping);
  }
}

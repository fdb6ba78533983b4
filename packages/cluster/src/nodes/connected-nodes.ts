import { isDeepStrictEqual } from "node:util";
import { createFileSystem, type DistributedFileSystem } from "@quorate/file-system";
import { createKvClient, type ExtendedKvClient, type KvClient } from "@quorate/kv";
import { ClusterError, validate } from "../cluster-error.ts";
import type { BackupCluster } from "./backup/backup-cluster.ts";
import { type BackupOptions, ConnectedCluster } from "./backup/connected-cluster.ts";
import { type NamedSection, sectionsOf } from "./backup/sections.ts";
import type { ClusterHealth } from "./cluster-health.ts";
import type { ProcessEvent } from "../supervisor/supervised-process.ts";
import { countLeaders, fetchClusterStatus, type ClusterStatus } from "./cluster-status.ts";
import { connectCoordination, COORDINATION } from "./coordination.ts";
import { environmentOf } from "./environment.ts";
import type { KnownNodes } from "./known-nodes.ts";
import { type ChangedMembers, type MemberDependencies, MemberChanges } from "./member-changes.ts";
import { type RotatedKeys, rotateKeys } from "./node-keys.ts";
import type { Numbers } from "./node-report.ts";
import { fetchStanding } from "./node-votes.ts";
import { type NodeProcess, REPORT_TIMEOUT_MS } from "./node-status.ts";
import type { OptionalParts } from "./optional-parts.ts";
import { ADDED_QUEUE, addedParts, mergeParts, type PartList, QUEUE } from "./part-list.ts";
import { CHANGE_RULES, type WantedChange } from "./plan-change.ts";
import { CONFIG, ConfigClient } from "./shared-config.ts";

/** The node processes, whether this process supervises them or they run on other machines. */
export interface ConnectedProcesses extends Omit<MemberDependencies["nodes"], "processes"> {
  readonly processes: readonly (MemberDependencies["nodes"]["processes"][number] &
    NodeProcess & { onEvent(listener: (event: ProcessEvent) => void): () => void })[];
  /**
   * Checks the joining node of a request.
   *
   * @throws {ClusterError} `invalid-option` if `newNode` is missing on several machines, or given
   *   for a local cluster.
   */
  expect(newNode: WantedChange["newNode"]): Promise<void>;
  /** Returns the usage of the disks that hold the nodes' data. */
  disks(): Promise<NonNullable<ClusterHealth["disks"]>>;
}

/** The stores of a cluster, and options for their clients. */
export interface StoreOptions extends Pick<OptionalParts, "queue" | "files" | "leaderless"> {
  /** The names of the key-value stores that the cluster was created with. */
  readonly shards: readonly string[];
  /** Further stores or `ADDED_QUEUE`, which are added if the cluster lacks them. @internal */
  readonly laterShards?: readonly string[];
  /**
   * Timeout for each operation of `stores`, including retries, in ms.
   *
   * @default 5_000
   */
  readonly timeoutMs?: number;
  /** Facts about the application that its backups need. */
  readonly backup?: BackupOptions;
}

/** Store clients and membership operations for a process that is not a node, such as a gateway. */
export class ConnectedNodes<P extends ConnectedProcesses = ConnectedProcesses> {
  readonly processes: P;
  /** The nodes' addresses and the transport to them. */
  readonly known: KnownNodes;
  /** A client of each shard's store, by its name. */
  readonly stores: ReadonlyMap<string, ExtendedKvClient>;
  /**
   * A client of the coordination store, for registrations and locks. Shard load does not delay it.
   */
  readonly coordination: KvClient;
  /** The distributed file system, if the `files` option is set. */
  readonly files: DistributedFileSystem | undefined;
  /** The configuration that all nodes share. */
  readonly config: ConfigClient;
  /** Adds, removes, replaces and repairs nodes. */
  readonly members: MemberChanges;
  /** The whole cluster, for the `backup` commands and for `Restore.into`. */
  readonly backup: BackupCluster;
  readonly #initialShards: readonly string[];
  /** Returns the client of a shard, and adds it to `stores` if it is the first. */
  readonly #connect: (name: string) => ExtendedKvClient;
  /** The shards that the nodes run. `stores` also has those that are about to be added. */
  readonly #shards: Map<string, ExtendedKvClient>;
  /**
   * Has a key for each log that membership changes and repairs cover. `#include` updates this map
   * and `#shards` in place, because `members` and `backup` hold references to them.
   */
  readonly #logs: Map<string, unknown>;
  /** What backups and membership changes cover: the declared, added and reported parts. */
  #parts: PartList = { shards: [] };
  #sections: Promise<readonly NamedSection[]> | undefined;
  /** Whether any node has ever responded to `#findParts`. */
  #hasReport = false;
  /** Whether any node has reported that it encrypts its files. */
  #isEncrypted = false;
  readonly #isQueueDeclared: boolean;
  /** Whether an undeclared queue cannot elect a leader. It must not block the other parts. */
  #isQueueLost = false;
  #disconnected: Promise<unknown> | undefined;

  constructor(processes: P, known: KnownNodes, options: StoreOptions) {
    const { shards, laterShards = [], files, timeoutMs = 5_000 } = options;
    this.processes = processes;
    this.known = known;
    const { transport, ids: nodes } = known;
    const { clock, random } = environmentOf(transport);
    const clients = new Map<string, ExtendedKvClient>();
    this.#connect = (store) =>
      clients.getOrInsertComputed(store, () =>
        createKvClient({ nodes, store, timeoutMs }, { transport, clock, random }),
      );
    this.#initialShards = shards;
    this.#isQueueDeclared = Boolean(options.queue) || laterShards.includes(ADDED_QUEUE);
    this.#shards = new Map(shards.map((name) => [name, this.#connect(name)]));
    const coordination = connectCoordination(nodes, transport);
    this.stores = clients;
    this.coordination = coordination;
    this.config = new ConfigClient(transport, nodes);
    const sections = () =>
      (this.#sections ??= sectionsOf({ known, coordination, config: this.config }, this.#parts));
    const knowsLeaderless = () => this.#parts.leaderless !== undefined;
    const isQueueLost = () => this.#isQueueLost;
    const refresh = async (): Promise<void> => {
      await processes.refresh?.();
      if (await this.#findParts()) return;
      throw new ClusterError("not-ready", "no node has reported which parts it runs: try again");
    };
    const data = {
      shards: this.#shards,
      coordination,
      sections,
      knowsLeaderless,
      isQueueLost,
      isEncrypted: () => this.#isEncrypted,
      refresh,
    };
    this.backup = new ConnectedCluster(data, options.backup);
    this.#logs = new Map<string, unknown>(this.clients());
    this.#include(options);
    for (const name of addedParts(laterShards).shards) this.#connect(name);
    this.connectAddedStores();
    const copies = nodes().length === 1 ? 1 : 3;
    const connectFiles = () => createFileSystem({ copies }, { kv: coordination, transport });
    this.files = files ? connectFiles() : undefined;
    this.members = new MemberChanges({
      nodes: processes,
      transport,
      stores: this.#logs,
      files: this.files ?? {
        drain: async (...args) => (this.#parts.files ? connectFiles().drain(...args) : undefined),
      },
      findParts: () => this.#findParts(),
      isQueueLost,
      clock,
    });
  }

  /** Returns the state of each node and shard, and any membership change. */
  async status<N extends Numbers = Numbers>(): Promise<ClusterStatus<N>> {
    const { transport } = this.known;
    const { pending } = this.members;
    const status = await fetchClusterStatus<N>(
      transport,
      this.processes.processes,
      [...this.stores.keys()],
      pending,
    );
    // A store that is still being added does not make the cluster look leaderless.
    const inUse = status.shards.filter(
      ({ name, commitIndex }) => commitIndex > 0 || this.#initialShards.includes(name),
    );
    const [first] = countLeaders(status.shards);
    const isLed = first && inUse.every(({ leader }) => leader !== undefined);
    return isLed ? { leader: first[0], ...status } : status;
  }

  /** Same as `members.change`. `newNode` is required on several machines, and forbidden locally. */
  async change(wanted: WantedChange): Promise<ChangedMembers> {
    validate.options("change", wanted, CHANGE_RULES);
    if (wanted.joins) await this.processes.expect(wanted.newNode);
    return this.members.change(wanted);
  }

  /**
   * Rotates the files of all nodes to the newest key in their key directories, without downtime.
   */
  rotateKeys(): Promise<RotatedKeys> {
    return rotateKeys(this.processes.processes, this.known.transport);
  }

  /** Stops the clients in `stores` and `coordination`, aborting their operations in flight. */
  async disconnect(): Promise<void> {
    this.#disconnected ??= Promise.all(this.clients().map(([, kv]) => kv.stop()));
    await this.#disconnected;
  }

  /** Includes the stores that the cluster has gained, whether or not this program declares them. */
  protected connectAddedStores(): void {
    this.#include(addedParts(Object.keys(this.processes.directory?.addedStores ?? {})));
  }

  /** Includes the parts that only the nodes' options name. False if no node has ever responded. */
  async #findParts(): Promise<boolean> {
    const { transport, ids } = this.known;
    const requests = ids().map((id) => fetchStanding(transport, id, CONFIG, REPORT_TIMEOUT_MS));
    const report = await Promise.any(requests).catch(() => undefined);
    if (report?.parts?.queue && !this.#isQueueDeclared)
      this.#isQueueLost = await this.#lacksQueueMajority();
    if (report?.isEncrypted) this.#isEncrypted = true;
    if (report?.parts) this.#include(report.parts);
    return (this.#hasReport ||= report !== undefined);
  }

  /**
   * Whether the queue cannot elect a leader because its voters are not the cluster's members, and
   * at most half of them can vote. A majority of the members must report this, because an empty or
   * lagging replica knows only earlier voters.
   */
  async #lacksQueueMajority(): Promise<boolean> {
    const { nodeIds, change } = this.processes.directory;
    // This includes a node that is joining, which may vote already.
    const up = this.processes.processes.filter(({ isUp }) => isUp).map(({ id }) => id);
    const reports = await Promise.all(
      up.map((id) =>
        fetchStanding(this.known.transport, id, QUEUE, REPORT_TIMEOUT_MS).catch(() => undefined),
      ),
    );
    // A node that does not respond counts as down. A joining node counts as voting, because it is
    // the last to learn that it has a vote.
    const voting = up.filter(
      (id, at) => reports[at] && (reports[at].votes || id === change?.joins),
    );
    const isLoss = (voters: readonly string[] = []): boolean =>
      voters.length > 0 &&
      !isDeepStrictEqual(new Set(voters), new Set(nodeIds)) &&
      2 * voters.filter((id) => voting.includes(id)).length <= voters.length;
    const witnesses = up.filter((id, at) => nodeIds.includes(id) && isLoss(reports[at]?.voters));
    return 2 * witnesses.length > nodeIds.length;
  }

  #include(parts: PartList): void {
    const merged = {
      ...mergeParts(this.#parts, parts),
      ...(this.#isQueueLost && { queue: false }),
    };
    if (isDeepStrictEqual(merged, this.#parts)) return;
    this.#parts = merged;
    this.#sections = undefined;
    if (merged.queue) this.#logs.set(QUEUE, undefined);
    else this.#logs.delete(QUEUE);
    for (const name of merged.shards) {
      const client = this.#connect(name);
      this.#shards.set(name, client);
      this.#logs.set(name, client);
    }
  }

  /** Returns the clients of all stores, including the coordination store. */
  protected clients(): (readonly [name: string, KvClient])[] {
    return [...this.stores, [COORDINATION, this.coordination]];
  }
}

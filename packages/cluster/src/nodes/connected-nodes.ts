import { createFileSystem, type DistributedFileSystem } from "@quorate/file-system";
import { createKvClient, type KvClient } from "@quorate/kv";
import type { BackupCluster } from "./backup/backup-cluster.ts";
import { type BackupOptions, ConnectedCluster } from "./backup/connected-cluster.ts";
import { type NamedSection, sectionsOf } from "./backup/sections.ts";
import type { ClusterHealth } from "./cluster-health.ts";
import type { ProcessEvent } from "../supervisor/supervised-process.ts";
import { askCluster, type ClusterStatus } from "./cluster-status.ts";
import { connectCoordination, COORDINATION } from "./coordination.ts";
import type { KnownNodes } from "./known-nodes.ts";
import { type ChangedMembers, type MemberDependencies, MemberChanges } from "./member-changes.ts";
import { type RotatedKeys, rotateKeys } from "./node-keys.ts";
import type { Numbers } from "./node-report.ts";
import type { NodeProcess } from "./node-status.ts";
import { type OptionalParts, QUEUE, writableQueue } from "./optional-parts.ts";
import type { WantedChange } from "./plan-change.ts";
import type { WritableLog } from "./repair-node.ts";
import { ConfigClient } from "./shared-config.ts";

/** The nodes' processes, whoever starts them. */
export interface ConnectedProcesses extends Omit<MemberDependencies["nodes"], "processes"> {
  readonly processes: readonly (MemberDependencies["nodes"]["processes"][number] &
    NodeProcess & { onEvent(listener: (event: ProcessEvent) => void): () => void })[];
  /** Prepares for a node that joins. @throws {ClusterError} `invalid-option`: it must, or must not, be named. */
  expect(newNode: WantedChange["newNode"]): Promise<void>;
  /** On which they have their data. */
  disks(): Promise<NonNullable<ClusterHealth["disks"]>>;
}

/** Which stores there are, and how they are used. */
export interface StoreOptions extends Pick<OptionalParts, "queue" | "files" | "leaderless"> {
  /** The names of the stores; the same as long as the cluster lives. */
  readonly shards: readonly string[];
  /**
   * Milliseconds for which each operation of `stores` is tried.
   *
   * @default 5_000
   */
  readonly timeoutMs?: number;
  /** Facts about the application that its backups need. */
  readonly backup?: BackupOptions;
}

/** The nodes of a cluster as a process uses and changes them that is none itself, such as a gateway. */
export class ConnectedNodes<P extends ConnectedProcesses = ConnectedProcesses> {
  readonly processes: P;
  /** Where the nodes are, and the transport to them. */
  readonly known: KnownNodes;
  /** A client of each shard's store, by its name. */
  readonly stores: ReadonlyMap<string, KvClient>;
  /** For registrations, locks and the like: no load of the shards holds it up. */
  readonly coordination: KvClient;
  /** If the nodes have files. */
  readonly files: DistributedFileSystem | undefined;
  /** The settings that all share. */
  readonly config: ConfigClient;
  /** Adds, removes, replaces and repairs nodes. */
  readonly members: MemberChanges;
  /** The whole cluster, for the `backup` commands and for `Restore.into`. */
  readonly backup: BackupCluster;
  #disconnected: Promise<unknown> | undefined;

  constructor(processes: P, known: KnownNodes, options: StoreOptions) {
    const { shards, queue, files, timeoutMs = 5_000 } = options;
    this.processes = processes;
    this.known = known;
    const { transport, ids: nodes } = known;
    const clients = new Map(
      shards.map((store) => [store, createKvClient({ nodes, store, timeoutMs }, { transport })]),
    );
    const coordination = connectCoordination(nodes, transport);
    this.stores = clients;
    this.coordination = coordination;
    this.config = new ConfigClient(transport, nodes);
    let loaded: Promise<readonly NamedSection[]> | undefined;
    const sections = () =>
      (loaded ??= sectionsOf({ known, coordination, config: this.config }, options));
    const knowsLeaderless = options.leaderless !== undefined;
    const data = { shards: clients, coordination, sections, knowsLeaderless };
    this.backup = new ConnectedCluster(data, options.backup);
    const stores = new Map<string, WritableLog>(this.clients());
    if (queue) stores.set(QUEUE, writableQueue(known));
    const copies = nodes().length === 1 ? 1 : 3;
    this.files = files
      ? createFileSystem({ copies }, { kv: this.coordination, transport })
      : undefined;
    this.members = new MemberChanges({ nodes: processes, transport, stores, files: this.files });
  }

  /** Who is up, who leads which shard, and whether members change; takes half a second at most. */
  status<N extends Numbers = Numbers>(): Promise<ClusterStatus<N>> {
    const { transport } = this.known;
    const { begun } = this.members;
    return askCluster<N>(transport, this.processes.processes, [...this.stores.keys()], begun);
  }

  /** As `members.change`; on several machines it has to say who joins, on one it must not. */
  async change(wanted: WantedChange): Promise<ChangedMembers> {
    if (wanted.joins) await this.processes.expect(wanted.newNode);
    return this.members.change(wanted);
  }

  /** Has the files of all nodes take the newest key in their folders, while they work. */
  rotateKeys(): Promise<RotatedKeys> {
    return rotateKeys(this.processes.processes, this.known.transport);
  }

  /** Ends what is under way in `stores` and `coordination` early, and takes no more. */
  async disconnect(): Promise<void> {
    this.#disconnected ??= Promise.all(this.clients().map(([, kv]) => kv.stop()));
    await this.#disconnected;
  }

  /** Of all stores, `coordination` among them. */
  protected clients(): (readonly [name: string, KvClient])[] {
    return [...this.stores, [COORDINATION, this.coordination]];
  }
}

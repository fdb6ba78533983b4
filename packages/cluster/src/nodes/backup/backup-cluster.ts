import type { BackupPart } from "@quorate/kv";
import type { BackupTarget } from "@quorate/kv/archive";

/** The fixed properties of a cluster that a backup records and a restore compares. */
export interface ClusterLayout {
  readonly shards: readonly string[];
  readonly sections: readonly SectionLayout[];
  /** Same as `BackupOptions.placement`. */
  readonly placement?: unknown;
  /** Whether the nodes encrypt their files. */
  readonly isEncrypted?: boolean | undefined;
  /** Descriptions of the data that a restore does not bring back. */
  readonly notIncluded: readonly string[];
}

/** Data other than key-value stores: the settings, the queue, files or a leaderless store. */
export interface SectionLayout {
  readonly name: string;
  /** Whether a restore point may use an older state of the section if the export fails. */
  readonly mayLag: boolean;
  /** Whether every change needs a full export, so that slow exports must be spaced out. */
  readonly isAlwaysFull: boolean;
  /**
   * Set for the queue, whose position (see `Cut.sections`) is its whole state except the messages.
   * The exported parts then hold the changes to that position, and manifests omit it.
   */
  readonly storesChanges?: true | undefined;
}

/** The state of a whole cluster at one instant. */
export interface Cut {
  /** The history of the coordination store. Positions of another history are meaningless. */
  readonly identity: string;
  /** The revision of each shard and of the coordination store. */
  readonly revisions: Readonly<Record<string, number>>;
  /**
   * The position of each section, or the reason why it could not be read. A position is a value in
   * the section's own format that identifies the state for `exportSection`.
   */
  readonly sections: Readonly<Record<string, { position: unknown } | { failure: string }>>;
}

/** The exported state of a section. */
export interface SectionPart {
  /** False if the part holds only the changes after `since`. */
  readonly isFull: boolean;
  /** Whether nothing changed after `since`. The chunks need not be read then. */
  readonly isEmpty: boolean;
  readonly chunks: AsyncIterable<Uint8Array>;
}

/** A full part followed by its incremental parts. Each can be opened more than once. */
export type SectionParts = readonly (() => AsyncIterable<Uint8Array>)[];

/** Numbers of restored items, such as `{ topics: 2, messages: 1200 }`. */
export type Counts = Readonly<Record<string, number>>;

/** A store that can be restored, such as a `KvClient`. */
export type RestoredStore = BackupTarget<
  {
    readonly revision?: number;
    readonly storeId?: string;
    readonly onProgress?: (bytes: number, all: number) => void;
  },
  unknown
>;

/** A shard, or the coordination store. */
export interface BackupStore extends RestoredStore {
  exportFrom(revision: number): Promise<BackupPart>;
}

/** A running cluster as backups and restores use it, in this process or through a gateway. */
export interface BackupCluster {
  layout(): Promise<ClusterLayout>;
  store(name: string): BackupStore;
  cut(): Promise<Cut>;
  exportSection(name: string, position: unknown, since?: unknown): Promise<SectionPart>;
  /** @throws {ClusterError} If the cluster holds data, or an unfinished restore. */
  requireEmpty(): Promise<void>;
  /** Marks the cluster as being restored, and waits until its services have paused. */
  beginRestore(): Promise<void>;
  importSection(name: string, parts: SectionParts): Promise<Counts>;
  /** Removes the mark, so that the services resume. */
  finishRestore(): Promise<void>;
}

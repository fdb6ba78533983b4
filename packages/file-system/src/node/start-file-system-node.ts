import { basename, dirname } from "node:path";
import { createKvClient, type KvClient, type KvNodeOptions, startKvNode } from "@quorate/kv";
import { directoryObjects } from "@quorate/kv/archive";
import type {
  Member,
  MemberDependencies,
  MemberHealth,
  MemberMetrics,
  MemberOptions,
} from "@quorate/replication/member";
import { MEMBER_DEPENDENCY_RULES, MEMBER_OPTION_RULES } from "@quorate/replication/member/internal";
import { CleanupStack, createFile, emitNodeFailure } from "@quorate/runtime/internal";
import { type FileSystem, systemClock, systemFileSystem, systemRandom } from "@quorate/runtime";
import { describeMetrics } from "@quorate/runtime/metrics/internal";
import { is, messageOf, type OptionRules, required } from "@quorate/runtime/options/internal";
import { type NetworkAddress, parseAddress } from "@quorate/transport/tcp";
import { filesBackup } from "../backup/files-backup.ts";
import { validate } from "../dfs-error.ts";
import { type Layout, LAYOUT_RULES } from "../file-options.ts";
import { createFileSystem, type DistributedFileSystem } from "../file-system.ts";
import type { StorageMetrics } from "../metrics.ts";
import { type Dependencies, SHARED_RULES, type SharedOptions, Store } from "../store.ts";
import {
  createStorageNode,
  gaugesOf,
  STORAGE_RULES,
  type StorageNode,
  type StorageNodeOptions,
} from "./storage-node.ts";

/** Options for `startFileSystemNode`. The layout is the default for files that `files` writes. */
export interface FileSystemNodeOptions
  extends
    MemberOptions,
    Omit<StorageNodeOptions, "directory">,
    Layout,
    Pick<KvNodeOptions, "keepRevisions" | "quotaBytes"> {
  /** Address on which the node serves other nodes and clients. */
  readonly listen: NetworkAddress;
  /**
   * Name of the machine, for schedulers that run work near its data.
   *
   * @default the host of the node's address
   */
  readonly host?: string;
}

/** A running node of a file system: a replica of the metadata store, and a storage node. */
export interface FileSystemNode extends Member {
  /** A client of the whole file system. It works until the node stops. */
  readonly files: DistributedFileSystem;
  /**
   * Resolves when the node accepts blocks, which needs a quorum of the metadata store.
   *
   * @throws The errors of `StorageNode.start`. The node is then no longer alive.
   */
  ready(): Promise<void>;
  /**
   * `isCaughtUp` also requires that the node has compared its disk with the metadata, and lacks no
   * replica that another node could provide.
   */
  health(): MemberHealth;
  /** The metrics of the metadata replica, and gauges of the storage node. */
  metrics(): MemberMetrics & StorageMetrics;
  /**
   * Writes all names, attributes and contents to a new local file, atomically and durably. The file
   * holds the file system as of the call. Works on any node, while writes continue.
   *
   * @throws {FileSystemError} `already-exists`, or the failure of a write.
   * @throws {DfsError} `unavailable`; `damaged` if a file has no intact replica; `not-found` if a
   * file was removed more than `graceMs` before it was copied.
   */
  backup(path: string): Promise<void>;
  /**
   * Verifies a file that `backup` wrote, and loads it into this file system, which must be empty.
   * If it fails after it has begun to write, remove everything in `/` and call it again.
   *
   * @throws {DfsError} `not-empty`, `damaged`, and the errors of writes.
   * @throws {KvError} `not-found` if there is no such file.
   */
  restore(path: string): Promise<void>;
}

const OPTION_RULES: OptionRules<FileSystemNodeOptions> = {
  ...STORAGE_RULES,
  ...LAYOUT_RULES,
  ...MEMBER_OPTION_RULES,
  listen: required(MEMBER_OPTION_RULES.listen),
  keepRevisions: is.integer({ min: 0 }),
  quotaBytes: is.integer({ min: 1 }),
};

/**
 * Starts a node that stores metadata in `directory/metadata` and blocks in `directory/blocks`. With
 * `peers` or with existing data, it resolves without waiting for a quorum; see `ready`. With `join`,
 * it resolves once the node is a member.
 *
 * @throws {DfsError} `invalid-option`.
 * @throws The errors of `startKvNode` from `@quorate/kv`.
 */
export async function startFileSystemNode(
  options: FileSystemNodeOptions,
  dependencies?: MemberDependencies,
): Promise<FileSystemNode> {
  const [checked, injected] = validate.withDependencies(
    "startFileSystemNode",
    options,
    OPTION_RULES,
    dependencies,
    MEMBER_DEPENDENCY_RULES,
  );
  const { directory, listen, keepRevisions, quotaBytes } = checked;
  const { clock = systemClock, random = systemRandom, fileSystem = systemFileSystem } = injected;
  const member = await startKvNode(
    {
      ...only(checked, MEMBER_OPTION_RULES),
      ...(keepRevisions !== undefined && { keepRevisions }),
      ...(quotaBytes !== undefined && { quotaBytes }),
      listen,
      directory: `${directory}/metadata`,
    },
    injected,
  );
  const { address, transport } = member;
  const cleanup = new CleanupStack();
  cleanup.add(member.stop.bind(member));
  // A node that is joining knows no voters yet.
  const nodes = (): string[] => [...new Set([address, ...member.members().voters])];
  const kv = createKvClient({ nodes }, { transport, clock, random });
  cleanup.add(() => kv.stop());
  const parts = { kv, transport, clock, random, fileSystem };
  const settings = {
    host: parseAddress(address).host,
    ...only(checked, STORAGE_RULES),
    directory: `${directory}/blocks`,
  };
  const files = createFileSystem(settings, parts);
  const storage = createStorageNode(settings, parts);
  // The member calls its own `stop` when it leaves or is removed, which then stops all parts.
  return Object.assign(
    member,
    startStorage(storage, files, member, cleanup),
    backups(only(checked, SHARED_RULES), files, parts),
    { files, stop: () => cleanup.run() },
  );
}

/** Starts the storage node in the background, and adds its state to the member's reports. */
function startStorage(
  storage: StorageNode,
  files: DistributedFileSystem,
  member: Member,
  cleanup: CleanupStack,
): Pick<FileSystemNode, "ready" | "explain" | "health" | "metrics"> {
  const explain = member.explain.bind(member);
  const health = member.health.bind(member);
  const metrics = member.metrics.bind(member);
  let isStopping = false;
  let failure: string | undefined;
  cleanup.add(() => {
    isStopping = true;
    return storage.stop();
  });
  const starting = storage.start();
  starting.catch((error: unknown) => {
    if (isStopping) return;
    failure = `${member.address} cannot store blocks: ${messageOf(error)}`;
    emitNodeFailure(failure, { node: member.address, err: error });
  });
  return {
    ready: () => starting,
    explain: () => [...explain(), ...(failure ? [failure] : storage.explain())],
    health() {
      const { isAlive, isCaughtUp } = health();
      const { hasScanned, lackingReplicas } = gaugesOf(storage);
      return {
        isAlive: isAlive && !failure,
        isCaughtUp: isCaughtUp && hasScanned && lackingReplicas === 0,
      };
    },
    metrics() {
      const replica = metrics();
      const own = storage.metrics();
      const client = files.metrics();
      return describeMetrics({ ...replica, ...own }, (writer) => {
        for (const part of [replica, own, client]) writer.include(part);
      });
    },
  };
}

function backups(
  options: SharedOptions,
  files: DistributedFileSystem,
  parts: Required<Dependencies> & { kv: KvClient; fileSystem: FileSystem },
): Pick<FileSystemNode, "backup" | "restore"> {
  const { fileSystem, random } = parts;
  const store = new Store(options, parts);
  return {
    async backup(path) {
      validate.argument("path", path, is.nonEmptyString);
      const backup = filesBackup(options, parts);
      const { chunks } = await backup.export(await backup.capture(await store.revision()));
      await createFile(fileSystem, path, chunks, random);
    },
    async restore(path) {
      validate.argument("path", path, is.nonEmptyString);
      // A single node cannot write a file that asks for more replicas.
      const isSingle = files.layout.copies === 1 && (await store.members()).length <= 1;
      const backup = filesBackup({ ...options, maxCopies: isSingle ? 1 : undefined }, parts);
      const objects = directoryObjects(dirname(path), { fileSystem });
      await backup.import([() => objects.get(basename(path))]);
    },
  };
}

/** Returns the options that `rules` names. */
function only<Options extends object, Rules extends object>(
  options: Options,
  rules: Rules,
): Pick<Options, keyof Options & keyof Rules> {
  const entries = Object.entries(options).filter(([name]) => name in rules);
  return Object.fromEntries(entries) as Pick<Options, keyof Options & keyof Rules>;
}

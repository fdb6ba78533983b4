import type { ExtendedKvClient, KvClient } from "@quorate/kv";
import { isSameHistory } from "@quorate/kv/internal";
import { pause } from "@quorate/runtime";
import { nonAtomically } from "@quorate/runtime/errors/internal";
import { is } from "@quorate/runtime/options/internal";
import type { Piece } from "../core/entries.ts";
import { DfsError, validate } from "../dfs-error.ts";
import { createFileSystem, type DistributedFileSystem } from "../file-system.ts";
import { NodeCalls } from "../node-calls.ts";
import { readPieces } from "../open-file.ts";
import { type Dependencies, SHARED_RULES, type SharedOptions, Store } from "../store.ts";
import { exportChanges, exportListing } from "./export-files.ts";
import { FilesImport } from "./import-files.ts";
import { NamespaceHistory } from "./namespace-history.ts";
import { type FilesPosition, type PartRecord, POSITION, writePart } from "./part-format.ts";
import { type PartOpener, planRestore, type RestorePlan } from "./restore-plan.ts";

/** The prefix of all keys of a file system that has the default `prefix`. */
export const FILES_KEY_PREFIX = "fs/";

const NODES_TIMEOUT_MS = 30_000;
const NODES_POLL_INTERVAL_MS = 100;

/** Options for `filesBackup`. */
export interface FilesBackupOptions extends SharedOptions {
  /** Limits the replicas of restored files, for a target with fewer nodes. @default no limit */
  readonly maxCopies?: number | undefined;
}

/** Dependencies of `filesBackup`. */
export interface FilesBackupDependencies extends Dependencies {
  readonly kv: KvClient & Partial<Pick<ExtendedKvClient, "history">>;
}

/** A part of a backup of the files. */
export interface FilesPart {
  readonly isFull: boolean;
  /** Whether no file or directory changed. The part can be dropped. */
  readonly isEmpty: boolean;
  /** Reads the file system as it is iterated. It holds no resources until then. */
  readonly chunks: AsyncIterable<Uint8Array>;
}

/** The file system's section of a cluster backup. */
export interface FilesBackup {
  /** Returns the position for a revision of the metadata store. Takes one round trip. */
  capture(revision: number): Promise<FilesPosition>;
  /**
   * Exports names, attributes and contents as of `position`, while writes continue. The part is
   * incremental if `since` is an earlier position of the same store. Its cost is proportional to
   * the changes, so pass the latest position even if its part was empty. If `since` has been
   * compacted, the part lists all entries but still has only the contents of changed files.
   *
   * @throws {DfsError} Also from the iteration. `unavailable` if `position` is compacted or the
   *   store was replaced, `not-found` if a file was removed more than `graceMs` before it was
   *   copied, `damaged` if a file has no intact replica.
   */
  export(position: unknown, since?: unknown): Promise<FilesPart>;
  /** Returns whether the root directory has no entries, which `import` requires. */
  isEmpty(): Promise<boolean>;
  /**
   * Restores a full part and its incremental parts into an empty file system. All parts are checked
   * before the first write. If it fails later, remove everything in `/` and start again.
   *
   * @throws {DfsError} `not-empty`, `damaged`, and the errors of writes.
   */
  import(parts: readonly PartOpener[]): Promise<Record<"directories" | "files" | "bytes", number>>;
}

/** Creates a logical backup and restore of a file system. It needs no closing. */
export function filesBackup(
  options: FilesBackupOptions,
  dependencies: FilesBackupDependencies,
): FilesBackup {
  const { maxCopies = Infinity, ...shared } = validate.options("filesBackup", options, {
    ...SHARED_RULES,
    maxCopies: is.integer({ min: 1, max: Infinity }),
  });
  const fs = createFileSystem(shared, dependencies);
  const store = new Store(shared, dependencies);
  const { kv } = dependencies;
  const { clock } = store.dependencies;
  const calls = new NodeCalls(store);
  const history = new NamespaceHistory(kv, clock, store.options.prefix);

  async function currentHistory(): Promise<string | null> {
    // The client learns the ID from a response.
    await kv.get(`${store.options.prefix}identity`);
    return kv.history ?? null;
  }

  /** The same revision of a wiped or restored store is a different namespace. */
  function requireSameStore({ storeId }: FilesPosition): void {
    if (isSameHistory(storeId ?? "", kv.history ?? "")) return;
    throw new DfsError("unavailable", "the metadata store was replaced during the backup; retry");
  }

  async function exportPart(position: FilesPosition, since?: FilesPosition): Promise<FilesPart> {
    const continues = since?.storeId === position.storeId && since.revision <= position.revision;
    const base = continues ? since : undefined;
    // Refreshes `kv.history`, which `requireSameStore` compares.
    await currentHistory();
    const changes = base && (await history.changesBetween(base.revision, position.revision));
    requireSameStore(position);
    const source = { history, read: (piece: Piece) => readPieces(calls, [piece]) };
    async function* records(): AsyncGenerator<PartRecord> {
      yield* base && changes
        ? exportChanges(source, position, base, changes)
        : exportListing(source, position, base);
      requireSameStore(position);
    }
    return { isFull: !base, isEmpty: changes?.length === 0, chunks: writePart(records()) };
  }

  /** Storage nodes register shortly after a new cluster starts. A write needs two of them. */
  async function waitForNodes({ uploads }: RestorePlan): Promise<void> {
    let needed = 0;
    for (const { file } of uploads.values()) {
      needed = Math.max(needed, Math.min(file.copies, maxCopies, 2));
    }
    const deadlineMs = clock.now() + NODES_TIMEOUT_MS;
    for (;;) {
      const { length } = await store.members();
      if (length >= needed) return;
      if (clock.now() >= deadlineMs) {
        const message = `restoring the files needs ${needed} storage nodes, but ${length} registered within ${NODES_TIMEOUT_MS} ms`;
        throw new DfsError("unavailable", message);
      }
      await pause(clock, NODES_POLL_INTERVAL_MS);
    }
  }

  return {
    async capture(revision) {
      validate.argument("revision", revision, is.integer({ min: 1 }));
      return { revision, storeId: await currentHistory() };
    },
    async export(position, since) {
      validate.argument("position", position, POSITION);
      if (since !== undefined) validate.argument("since", since, POSITION);
      return exportPart(position as FilesPosition, since as FilesPosition | undefined);
    },
    isEmpty: async () => (await fs.count("/")) === 0,
    async import(parts) {
      validate.argument("parts", parts, is.arrayOf(is.function));
      validate.argument("the number of parts", parts.length, is.integer({ min: 1 }));
      await requireEmpty(fs);
      const plan = await planRestore(parts);
      await waitForNodes(plan);
      const staging = `/.restore-${store.randomId()}`;
      await nonAtomically(() => new FilesImport({ fs, staging, maxCopies }, plan).run(parts));
      let bytes = 0;
      for (const { pieces } of plan.files.values())
        for (const { length } of pieces) bytes += length;
      return { directories: plan.levels.flat().length, files: plan.files.size, bytes };
    },
  };
}

async function requireEmpty(fs: DistributedFileSystem): Promise<void> {
  const { value: first } = await fs.list("/").next();
  if (!first) return;
  const message = `files can be restored only into an empty file system, but ${JSON.stringify(`/${first.name}`)} exists`;
  throw new DfsError("not-empty", message);
}

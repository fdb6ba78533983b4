import { nonAtomically } from "@quorate/runtime/errors/internal";
import { is, type OptionRules } from "@quorate/runtime/options/internal";
import { type Attributes, cut, extentsOf, lengthOf, pathOf } from "./core/entries.ts";
import { holdersOf } from "./core/placement.ts";
import { DfsError, validate } from "./dfs-error.ts";
import {
  ATTRIBUTE_RULES,
  type ByteRange,
  CONTENT,
  type Content,
  type Layout,
  LAYOUT_RULES,
  RENAME_RULES,
  type RenameOptions,
  WRITE_RULES,
  type WriteOptions,
} from "./file-options.ts";
import { complete, FileWriter, type Writing } from "./file-writer.ts";
import { drain, type Health, healthOf, purgeOrphans } from "./health.ts";
import { clientMetrics, type FileSystemMetrics } from "./metrics.ts";
import { alreadyExists, entryAt, fileAt, Names, requireParent } from "./names.ts";
import { NodeCalls } from "./node-calls.ts";
import type { StorageNodeOptions } from "./node/storage-node.ts";
import { type FileStatus, type OpenFile, readPieces, statusOf } from "./open-file.ts";
import {
  type Dependencies,
  DEPENDENCY_RULES,
  SHARED_RULES,
  type SharedOptions,
  Store,
} from "./store.ts";

/** Options for `createFileSystem`. The layout is the default for new files. */
export interface FileSystemOptions extends SharedOptions, Layout {}

/** A byte range of a file, and the nodes with an intact replica. Inline data has no nodes. */
export interface BlockLocation {
  readonly from: number;
  readonly length: number;
  readonly nodes: readonly string[];
  readonly hosts: readonly string[];
}

type ClientOptions = FileSystemOptions & Partial<StorageNodeOptions>;

/** A node's options are accepted too, so that one object can configure both. */
const RULES: OptionRules<ClientOptions> = {
  ...SHARED_RULES,
  ...LAYOUT_RULES,
  directory: is.anything,
  host: is.anything,
  zone: is.anything,
  deadAfterMs: is.anything,
  scrubEveryMs: is.anything,
};
/** Maximum number of sources of `concat`, which must fit in one metadata transaction. */
const MAX_SOURCES = 60;
/** Maximum attempts of `setCopies` to update a block record that nodes are changing. */
const MAX_ATTEMPTS = 200;

/**
 * Creates a client. It holds no resources and needs no closing. Any number of clients may run
 * concurrently.
 *
 * @throws {DfsError} `invalid-option`.
 */
export function createFileSystem(
  options: FileSystemOptions,
  dependencies: Dependencies,
): DistributedFileSystem {
  const [checked] = validate.withDependencies<ClientOptions, Pick<Dependencies, "kv">>(
    "createFileSystem",
    options,
    RULES,
    dependencies,
    DEPENDENCY_RULES,
  );
  const { copies = 3, blockBytes = 64 * 2 ** 20 } = checked;
  return new DistributedFileSystem(new Store(checked, dependencies), { copies, blockBytes });
}

/**
 * A client of the file system. Each change to a file or directory is atomic, and is durable when
 * its call resolves. All methods reject with a `DfsError`.
 *
 * A path starts with `/` and has up to 60 components of up to 255 bytes each. `.` and `..` are not
 * allowed.
 */
export class DistributedFileSystem {
  /** The default layout of new files. */
  readonly layout: Required<Layout>;
  readonly #store: Store;
  readonly #names: Names;
  readonly #calls: NodeCalls;
  readonly #writer: FileWriter;

  constructor(store: Store, layout: Required<Layout>) {
    this.layout = layout;
    this.#store = store;
    this.#names = new Names(store);
    this.#calls = new NodeCalls(store);
    this.#writer = new FileWriter(store, this.#names, this.#calls);
  }

  /** Returns this client's counters. `health` reports the state of the whole file system. */
  metrics(): FileSystemMetrics {
    return clientMetrics(this.#calls.counts);
  }

  /**
   * Writes a file. A stream is read only as fast as the nodes accept data. If the stream fails, the
   * path is left unchanged.
   */
  async writeFile(path: string, content: Content, options: WriteOptions = {}): Promise<void> {
    await consuming(content, async () =>
      complete(await this.#startWrite("writeFile", path, options), content),
    );
  }

  /**
   * Returns a stream that writes a file. The file appears when the stream is closed, and not if it
   * is aborted. The caller must do one of the two.
   */
  async create(
    path: string,
    options: WriteOptions = {},
  ): Promise<WritableStream<Uint8Array | string>> {
    const writing = await this.#startWrite("create", path, options);
    const { upload } = writing;
    return new WritableStream({
      write: (part) =>
        upload.write(part).catch((error: unknown) => {
          upload.release();
          throw error;
        }),
      close: () => complete(writing, []),
      abort: () => upload.release(),
    });
  }

  /**
   * Appends to an existing file, and returns the offset at which the data starts.
   *
   * Several clients may append concurrently.
   */
  async append(path: string, content: Content): Promise<{ readonly offset: number }> {
    return { offset: await consuming(content, () => this.#writer.append(path, content)) };
  }

  /** Shortens a file to `length` bytes, which must not exceed its size. */
  truncate(path: string, length: number): Promise<void> {
    return this.#names.change([path], ([found]) => {
      const file = fileAt(found);
      validate.argument("length", length, is.integer({ min: 0, max: lengthOf(file.pieces) }));
      const { kept, unused } = cut(file.pieces, length);
      return {
        writes: [
          ...this.#names.put(found, this.#writer.modified(file, kept)),
          ...this.#store.discard({ unused }),
        ],
      };
    });
  }

  /** Appends up to 60 files to the file at `path` and removes them, without copying data. */
  async concat(path: string, sources: readonly string[]): Promise<void> {
    validate.argument("sources", sources, is.arrayOf(is.anything));
    validate.argument("sources.length", sources.length, is.integer({ min: 1, max: MAX_SOURCES }));
    await this.#names.change([path, ...sources], ([target, ...others]) => {
      const files = [target, ...others].map(fileAt);
      if (new Set(files.map(({ id }) => id)).size < files.length)
        throw new DfsError(
          "invalid-option",
          "the target and sources of concat must all be different files",
        );
      const joined = this.#writer.modified(
        fileAt(target),
        files.flatMap(({ pieces }) => pieces),
      );
      return {
        writes: [
          ...this.#names.put(target, joined),
          ...others.map((each) => this.#names.detach(each)),
        ],
      };
    });
  }

  /** Returns a snapshot of a file, for reading several ranges of the same version. */
  async open(path: string): Promise<OpenFile> {
    const found = await this.#names.find(path);
    const file = fileAt(found);
    return {
      ...statusOf(found.names.at(-1)!, file),
      read: (range) => readPieces(this.#calls, file.pieces, range),
    };
  }

  /** Streams the version of a file that is current when iteration starts. Verifies every chunk. */
  async *read(path: string, range?: ByteRange): AsyncGenerator<Buffer, void> {
    yield* (await this.open(path)).read(range);
  }

  /** Reads a file, or a range of it, into one buffer. */
  async readFile(path: string, range?: ByteRange): Promise<Buffer> {
    const parts: Buffer[] = [];
    for await (const part of this.read(path, range)) parts.push(part);
    return Buffer.concat(parts);
  }

  /** Returns the metadata of a file or directory, or `undefined` if the path does not exist. */
  async status(path: string): Promise<FileStatus | undefined> {
    const { entry, names } = await this.#names.find(path);
    return entry && statusOf(names.at(-1) ?? "", entry);
  }

  /**
   * Lists a directory in the byte order of its names, starting after the name `after`. Each page of
   * 1,000 entries is a separate snapshot.
   */
  async *list(
    path: string,
    options: { readonly after?: string } = {},
  ): AsyncGenerator<FileStatus, void> {
    const { after = "" } = validate.options("list", options, { after: is.string });
    const prefix = await this.#prefixOf(path);
    for await (const { name, value } of this.#store.entries.all(prefix, `${prefix}${after}\0`)) {
      yield statusOf(name.slice(prefix.length), value);
    }
  }

  /** Counts a directory's entries. With `after`, counts only those that sort after that name. */
  async count(path: string, options: { readonly after?: string } = {}): Promise<number> {
    const { after = "" } = validate.options("count", options, { after: is.string });
    const prefix = await this.#prefixOf(path);
    return this.#store.entries.count(prefix, `${prefix}${after}\0`);
  }

  /** Creates a directory and any missing parents. An existing directory is left unchanged. */
  async makeDirectory(path: string, attributes: Partial<Attributes> = {}): Promise<void> {
    const checked = validate.options("makeDirectory", attributes, ATTRIBUTE_RULES);
    await this.#names.change([path], ([found]) => {
      if (found.entry?.kind === "file") throw alreadyExists(found);
      if (found.entry) return { writes: [] };
      return { writes: this.#names.put(found, { ...this.#names.newDirectory({}), ...checked }) };
    });
  }

  /**
   * Moves a file, or a directory of any size. The parent directory of `to` must exist.
   *
   * The depth of the entries inside a directory is not checked. Those that end up deeper than 60
   * components are retained and backed up, but you must move the directory back to reach them.
   */
  async rename(from: string, to: string, options: RenameOptions = {}): Promise<void> {
    const { replace, recursive = false } = validate.options("rename", options, RENAME_RULES);
    const names = this.#names;
    await names.change([from, to], async ([source, target]) => {
      const entry = entryAt(source);
      if (target.entry?.id === entry.id) return { writes: [] };
      requireParent(target, false);
      if (target.entries.some(({ id }) => id === entry.id) || target.names.length === 0) {
        throw new DfsError(
          "invalid-path",
          `cannot move ${from} to ${to}, which is inside it or is the root`,
        );
      }
      if (target.entry && (!replace || target.entry.kind !== entry.kind))
        throw alreadyExists(target);
      const { compares, writes } = await names.free(target, recursive);
      return { compares, writes: [...writes, names.detach(source), ...names.put(target, entry)] };
    });
  }

  /**
   * Removes a file or directory, and resolves to whether it existed. A non-empty directory requires
   * `recursive`. Disk space is freed after the grace period.
   */
  async remove(path: string, options: { readonly recursive?: boolean } = {}): Promise<boolean> {
    const { recursive = false } = validate.options("remove", options, { recursive: is.boolean });
    let existed = false;
    await this.#names.change([path], async ([found]) => {
      existed = found.entry !== undefined;
      const { compares, writes } = await this.#names.free(found, recursive);
      return { compares, writes: existed ? [...writes, this.#names.detach(found)] : [] };
    });
    return existed;
  }

  /** Changes the given attributes of a file or directory, and leaves the others unchanged. */
  async setAttributes(path: string, attributes: Partial<Attributes>): Promise<void> {
    const checked = validate.options("setAttributes", attributes, ATTRIBUTE_RULES);
    await this.#names.change([path], ([found]) => ({
      writes: this.#names.put(found, { ...entryAt(found), ...checked }),
    }));
  }

  /**
   * Changes a file's number of replicas. The nodes add or drop replicas in the background. This
   * call updates one block at a time and is not atomic, so repeat it if it fails.
   */
  async setCopies(path: string, copies: number): Promise<void> {
    validate.argument("copies", copies, LAYOUT_RULES.copies);
    await this.#names.change([path], ([found]) => ({
      writes: this.#names.put(found, { ...fileAt(found), copies }),
    }));
    await nonAtomically(async () => {
      const nodes = (await this.#store.members()).map(({ name }) => name);
      for (const { block } of extentsOf(fileAt(await this.#names.find(path)).pieces)) {
        if (block === undefined) continue;
        await this.#setWanted(block, copies);
        this.#calls.hint(nodes, [block]);
      }
    });
  }

  /** Returns the locations of a file's blocks, so that work can be scheduled near the data. */
  async blocks(path: string): Promise<BlockLocation[]> {
    const members = await this.#store.members();
    const locations: BlockLocation[] = [];
    let from = 0;
    for (const { block, to: length } of extentsOf(fileAt(await this.#names.find(path)).pieces)) {
      const holders =
        block === undefined ? [] : holdersOf(await this.#calls.blockOf(block), members);
      locations.push({
        from,
        length,
        nodes: holders.map(({ name }) => name),
        hosts: holders.map(({ host }) => host),
      });
      from += length;
    }
    return locations;
  }

  /**
   * Reports the state of blocks and nodes. It scans all block records, and counts a replica only if
   * its node finds the file in its directory during the call. It does not read the files.
   */
  health(): Promise<Health> {
    return healthOf(this.#store, this.#calls);
  }

  /**
   * Moves all replicas off a node, whether it is alive or dead, and then unregisters it. The node
   * receives no new replicas until `admit` is called.
   *
   * @throws {DfsError} `not-found` for an unknown node, and `unavailable` if a block cannot be moved
   * within `graceMs`.
   */
  async drain(node: string, options: { readonly signal?: AbortSignal } = {}): Promise<void> {
    validate.argument("node", node, is.string);
    const { signal } = validate.options("drain", options, { signal: is.abortSignal });
    await nonAtomically(() => drain(this.#store, this.#calls, node, signal));
  }

  /** Reverses `drain`, so that the node receives replicas again. */
  async admit(node: string): Promise<void> {
    validate.argument("node", node, is.string);
    await this.#store.commit([], [this.#store.draining.remove(node)]);
  }

  /**
   * Permanently deletes the orphans that `health` reports: replicas of blocks that the metadata does
   * not list. After a restore, these hold the files written since the backup, so call this only
   * when no newer metadata will be restored.
   *
   * @returns The number of orphans deleted, summed over all nodes.
   * @throws {DfsError} `unavailable` if a node does not respond. The other nodes are still purged.
   */
  purgeOrphans(): Promise<number> {
    return nonAtomically(() => purgeOrphans(this.#store, this.#calls));
  }

  #startWrite(method: string, path: string, options: WriteOptions): Promise<Writing> {
    const checked = validate.options<WriteOptions & Partial<Attributes>>(
      method,
      options,
      WRITE_RULES,
    );
    return this.#writer.create(path, { ...this.layout, ...checked });
  }

  async #setWanted(id: string, wanted: number): Promise<void> {
    const store = this.#store;
    for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      const { value, isSame } = await store.blocks.get(id);
      if (!value) return;
      if (await store.commit([isSame], [store.blocks.put(id, { ...value, wanted })])) return;
    }
    throw new DfsError("unavailable", `nodes keep changing block ${id}; call setCopies again`);
  }

  async #prefixOf(path: string): Promise<string> {
    const found = await this.#names.find(path);
    const { id, kind } = entryAt(found);
    if (kind === "file")
      throw new DfsError("not-a-folder", `${pathOf(found.names)} is not a directory`);
    return `${id}/`;
  }
}

/**
 * Runs `work`, which reads `content`. A Node.js stream needs an error listener in the meantime, or
 * its failure would crash the process, and must be destroyed if `work` fails before reading it.
 */
async function consuming<T>(content: Content, work: () => Promise<T>): Promise<T> {
  validate.argument("content", content, CONTENT);
  const stream = content as Partial<Pick<NodeJS.ReadStream, "on" | "destroy">> | undefined;
  stream?.on?.("error", () => {});
  try {
    return await work();
  } catch (error) {
    stream?.destroy?.();
    throw error;
  }
}

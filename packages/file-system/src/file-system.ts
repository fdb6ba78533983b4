import { type Attributes, cut, extentsOf, lengthOf, pathOf } from "./core/entries.ts";
import { holdersOf } from "./core/placement.ts";
import { DfsError, requireWhole } from "./dfs-error.ts";
import {
  complete,
  type Content,
  FileWriter,
  type Layout,
  validatedLayout,
  withAttributes,
  type WriteOptions,
} from "./file-writer.ts";
import { drain, type Health, healthOf } from "./health.ts";
import { alreadyExists, entryAt, fileAt, Names, requireWay } from "./names.ts";
import { NodeCalls } from "./node-calls.ts";
import {
  type ByteRange,
  type FileStatus,
  type OpenFile,
  readPieces,
  statusOf,
} from "./open-file.ts";
import { type Dependencies, type SharedOptions, Store } from "./store.ts";

/** With the layout of files that say nothing else. */
export interface FileSystemOptions extends SharedOptions, Layout {}

/** A part of a file, and who has it; nobody, where it is kept with the name. */
export interface BlockLocation {
  readonly from: number;
  readonly length: number;
  readonly nodes: readonly string[];
  readonly hosts: readonly string[];
}

export interface RenameOptions {
  /** Whether it takes the place of a file, or a folder that of an empty folder. @default false */
  readonly replace?: boolean;
  /** With `replace`: also of a folder with all that is in it. @default false */
  readonly recursive?: boolean;
}

/** They fit into one transaction of the store. */
const MAX_JOINED = 60;

/** A client. It keeps nothing and needs no closing; any number of them may work at once. */
export function createFileSystem(
  options: FileSystemOptions,
  dependencies: Dependencies,
): DistributedFileSystem {
  return new DistributedFileSystem(new Store(options, dependencies), validatedLayout(options));
}

/**
 * Files and folders. Each call that changes something takes effect at one moment, whole or not at all, and is on the
 * disks of several nodes when it resolves. All throw a `DfsError`.
 */
export class DistributedFileSystem {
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

  /** The content is read as fast as the nodes take it. If it throws, nothing appears. */
  async writeFile(path: string, content: Content, options: WriteOptions = {}): Promise<void> {
    await reading(content, async () =>
      complete(await this.#writer.create(path, { ...this.layout, ...options }), content),
    );
  }

  /** The file appears when the stream is closed, and not if it is aborted. One of the two has to be done. */
  async create(
    path: string,
    options: WriteOptions = {},
  ): Promise<WritableStream<Uint8Array | string>> {
    const writing = await this.#writer.create(path, { ...this.layout, ...options });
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

  /** Adds to a file that exists, and says where it has landed. */
  async append(path: string, content: Content): Promise<{ readonly offset: number }> {
    return { offset: await reading(content, () => this.#writer.append(path, content)) };
  }

  /** Makes a file shorter. */
  truncate(path: string, length: number): Promise<void> {
    return this.#names.change([path], ([found]) => {
      const file = fileAt(found);
      requireWhole("length", length, 0, lengthOf(file.pieces));
      const { kept, unused } = cut(file.pieces, length);
      return {
        writes: [
          ...this.#names.put(found, this.#writer.modified(file, kept)),
          ...this.#store.discard({ unused }),
        ],
      };
    });
  }

  /** Moves up to 60 other files to the end of one, without copying a byte. */
  async concat(path: string, sources: readonly string[]): Promise<void> {
    requireWhole("the number of sources", sources.length, 1, MAX_JOINED);
    await this.#names.change([path, ...sources], ([target, ...others]) => {
      const files = [target, ...others].map(fileAt);
      if (new Set(files.map(({ id }) => id)).size < files.length)
        throw new DfsError("invalid-option", "a file is named twice");
      const joined = this.#writer.modified(
        files[0]!,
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

  async open(path: string): Promise<OpenFile> {
    const found = await this.#names.find(path);
    const file = fileAt(found);
    return {
      ...statusOf(found.names.at(-1)!, file),
      read: (range) => readPieces(this.#calls, file.pieces, range),
    };
  }

  /** The file as it is when the loop begins. No damaged byte is given: it is read from another copy. */
  async *read(path: string, range?: ByteRange): AsyncGenerator<Buffer, void> {
    yield* (await this.open(path)).read(range);
  }

  /** Into memory. */
  async readFile(path: string, range?: ByteRange): Promise<Buffer> {
    const parts: Buffer[] = [];
    for await (const part of this.read(path, range)) parts.push(part);
    return Buffer.concat(parts);
  }

  /** Undefined where there is nothing. */
  async status(path: string): Promise<FileStatus | undefined> {
    const { entry, names } = await this.#names.find(path);
    return entry && statusOf(names.at(-1) ?? "", entry);
  }

  /** What is in a folder, by the bytes of the names; each thousand as they are when they are read. */
  async *list(
    path: string,
    { after = "" }: { readonly after?: string } = {},
  ): AsyncGenerator<FileStatus, void> {
    const prefix = await this.#prefixOf(path);
    for await (const { name, value } of this.#store.entries.all(prefix, `${prefix}${after}\0`)) {
      yield statusOf(name.slice(prefix.length), value);
    }
  }

  /** How many names a folder has; with `after`, behind that one. */
  async count(path: string, { after = "" }: { readonly after?: string } = {}): Promise<number> {
    const prefix = await this.#prefixOf(path);
    return this.#store.entries.count(prefix, `${prefix}${after}\0`);
  }

  /** With those above it. One that exists stays as it is. */
  makeFolder(path: string, attributes: Partial<Attributes> = {}): Promise<void> {
    return this.#names.change([path], ([found]) => {
      if (found.entry?.kind === "file") throw alreadyExists(found);
      return {
        writes: found.entry
          ? []
          : this.#names.put(found, withAttributes(this.#names.newFolder({}), attributes)),
      };
    });
  }

  /** Of a file, or of a folder however much is in it. The folder above `to` must exist. */
  rename(
    from: string,
    to: string,
    { replace = false, recursive = false }: RenameOptions = {},
  ): Promise<void> {
    const names = this.#names;
    return names.change([from, to], async ([source, target]) => {
      const entry = entryAt(source);
      if (target.entry?.id === entry.id) return { writes: [] };
      requireWay(target, false);
      if (target.entries.some(({ id }) => id === entry.id) || target.names.length === 0) {
        throw new DfsError("invalid-path", `${from} cannot be moved to ${to}`);
      }
      if (target.entry && (!replace || target.entry.kind !== entry.kind))
        throw alreadyExists(target);
      const { compares, writes } = await names.free(target, recursive);
      return { compares, writes: [...writes, names.detach(source), ...names.put(target, entry)] };
    });
  }

  /** Resolves with whether there was something. Its room is freed after `graceMs`. */
  async remove(
    path: string,
    { recursive = false }: { readonly recursive?: boolean } = {},
  ): Promise<boolean> {
    let wasThere = false;
    await this.#names.change([path], async ([found]) => {
      wasThere = found.entry !== undefined;
      const { compares, writes } = await this.#names.free(found, recursive);
      return { compares, writes: wasThere ? [...writes, this.#names.detach(found)] : [] };
    });
    return wasThere;
  }

  setAttributes(path: string, attributes: Partial<Attributes>): Promise<void> {
    return this.#names.change([path], ([found]) => ({
      writes: this.#names.put(found, withAttributes(entryAt(found), attributes)),
    }));
  }

  /** The nodes then make or remove copies. It goes block by block: if it fails, call it again. */
  async setCopies(path: string, copies: number): Promise<void> {
    const store = this.#store;
    validatedLayout({ copies });
    await this.#names.change([path], ([found]) => ({
      writes: this.#names.put(found, { ...fileAt(found), copies }),
    }));
    const nodes = (await store.members()).map(({ name }) => name);
    for (const { block } of extentsOf(fileAt(await this.#names.find(path)).pieces)) {
      if (block === undefined) continue;
      for (let isDone = false; !isDone;) {
        const { value, isSame } = await store.blocks.get(block);
        isDone =
          !value ||
          (await store.commit([isSame], [store.blocks.put(block, { ...value, wanted: copies })]));
      }
      this.#calls.hint(nodes, [block]);
    }
  }

  /** Where the parts of a file are, so that work can go there. */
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

  /** Asks every node whether it lives, and reads the records of all blocks. */
  health(): Promise<Health> {
    return healthOf(this.#store, this.#calls);
  }

  /** Resolves when no block needs the node any more, dead or alive. It gets none again until it is admitted. */
  drain(node: string, { signal }: { readonly signal?: AbortSignal } = {}): Promise<void> {
    return drain(this.#store, this.#calls, node, signal);
  }

  /** Takes `drain` back. */
  async admit(node: string): Promise<void> {
    await this.#store.commit([], [this.#store.draining.remove(node)]);
  }

  async #prefixOf(path: string): Promise<string> {
    const found = await this.#names.find(path);
    const { id, kind } = entryAt(found);
    if (kind === "file")
      throw new DfsError("not-a-folder", `${pathOf(found.names)} is not a folder`);
    return `${id}/`;
  }
}

/** A stream of Node ends the process if it fails while nobody listens, and stays open if nobody reads it. */
async function reading<T>(content: Content, work: () => Promise<T>): Promise<T> {
  const stream = content as Partial<Pick<NodeJS.ReadStream, "on" | "destroy">> | undefined;
  stream?.on?.("error", () => {});
  try {
    return await work();
  } catch (error) {
    stream?.destroy?.();
    throw error;
  }
}

import { resolve } from "node:path";
import { setImmediate } from "node:timers/promises";
import { type FileSystem, FileSystemError, systemFileSystem } from "@quorate/runtime";
import { ifExists, readFile, rejectEncrypted } from "@quorate/runtime/internal";
import { lockDataDirectory } from "@quorate/runtime/directory-lock/internal";
import { is, type OptionRules, required } from "@quorate/runtime/options/internal";
import type { StateCodec, StoredLayer } from "../core/state/layer.ts";
import { StreamError, validate } from "../base/stream-error.ts";
import { v8Codec } from "./v8-codec.ts";
import type { Checkpoint, StoredCheckpoint } from "./checkpoint.ts";
import type { CheckpointStore, NewCheckpoint, SavedCheckpoint } from "./checkpoint-store.ts";
import { UNFINISHED, writeWhole } from "./durable-files.ts";
import { encodeLayer, isWhole, openLayer } from "./layer-file.ts";
import { mergeLayers } from "./merge-keyed.ts";
import { MAX_LAYERS, mergeFrom } from "./merge-rule.ts";
import {
  decodeManifest,
  encodeManifest,
  type LayerReference,
  type Manifest,
} from "./manifest-file.ts";
import { readIfWhole } from "./read-layers.ts";
import { CODEC, FILE_SYSTEM } from "./storage-rules.ts";

/** Options for `fileCheckpoints`. */
export interface FileCheckpointsOptions {
  /** The directory, which is created if missing and locked against other runs. */
  readonly directory: string;
  /** Number of checkpoints to retain, at least 1. @default 3 */
  readonly retain?: number;
  /**
   * Number of layers at which the newer ones are merged, at least 2. A restore then reads at most
   * this many files and about twice the size of the state.
   *
   * @default 12
   * @internal
   */
  readonly maxLayers?: number;
  /** The run's `codec`, if it has one. @default V8's structured clone */
  readonly codec?: StateCodec;
  /** The file system to use. @default the real one */
  readonly fileSystem?: FileSystem;
  /**
   * Locks the directory. It must reject with the `FileSystemError` code `in-use` if it is taken.
   *
   * @default a lock like `lockDirectory` on the real disk, encrypted or not, and otherwise none
   */
  readonly lock?: (directory: string) => Promise<AsyncDisposable>;
  /**
   * Yields to other work while layers are merged, by default for one turn of the event loop.
   *
   * @internal
   */
  readonly giveWay?: () => Promise<void>;
}

const RULES: OptionRules<FileCheckpointsOptions> = {
  directory: required(is.nonEmptyString),
  retain: is.integer({ min: 1 }),
  maxLayers: is.integer({ min: 2 }),
  codec: CODEC,
  fileSystem: FILE_SYSTEM,
  lock: is.function,
  giveWay: is.function,
};

/**
 * Stores checkpoints in a directory. Each consists of a layer file with the changes since the
 * previous checkpoint, and a manifest that lists its layers and transactions. Both have checksums
 * and are durable before `save` resolves.
 *
 * @param dependencies `fileSystem` can also be passed here, as to logs and nodes.
 * @throws {StreamError} `invalid-option`
 */
export function fileCheckpoints(
  options: FileCheckpointsOptions,
  dependencies?: Pick<FileCheckpointsOptions, "fileSystem">,
): CheckpointStore {
  const given = validate.options("fileCheckpoints", options, RULES);
  const { retain = 3, maxLayers = MAX_LAYERS } = given;
  const passed = validate.options("fileCheckpoints", dependencies, { fileSystem: FILE_SYSTEM });
  const fileSystem = given.fileSystem ?? passed.fileSystem ?? systemFileSystem;
  return new FileCheckpoints({
    codec: v8Codec,
    lock: (directory) => lockDataDirectory(fileSystem, directory),
    ...given,
    fileSystem,
    retain,
    maxLayers,
  });
}

type CheckedOptions = Required<Omit<FileCheckpointsOptions, "giveWay">> &
  Pick<FileCheckpointsOptions, "giveWay">;

class FileCheckpoints implements CheckpointStore {
  readonly location: string;
  readonly #options: CheckedOptions;
  /** Cache of the retained manifests that this store has written or read. */
  readonly #manifests = new Map<number, Manifest>();
  #hasDirectory = false;
  /** Operations in progress, all of which can change the directory. */
  readonly #inFlight = new Set<Promise<unknown>>();

  constructor(options: CheckedOptions) {
    this.location = resolve(options.directory);
    this.#options = options;
  }

  async acquire(): Promise<AsyncDisposable> {
    await this.#names();
    const { directory, lock } = this.#options;
    try {
      const dirLock = await lock(directory);
      return { [Symbol.asyncDispose]: async () => this.#release(dirLock) };
    } catch (cause) {
      if (!(cause instanceof FileSystemError && cause.code === "in-use")) throw cause;
      const message = `checkpoints: ${cause.message}; stop that run first, or give this one its own directory`;
      throw new StreamError("in-use", message, { cause });
    }
  }

  async latest(): Promise<Checkpoint | undefined> {
    return this.#tracked(this.#newest(readIfWhole));
  }

  async open(verify: boolean): Promise<StoredCheckpoint | undefined> {
    return this.#tracked(
      this.#newest(async (layer) => (!verify || (await isWhole(layer)) ? layer : undefined)),
    );
  }

  /** Returns the newest intact checkpoint. `take` returns `undefined` for a corrupt layer. */
  async #newest<L>(
    take: (layer: StoredLayer) => Promise<L | undefined>,
  ): Promise<(Omit<Checkpoint, "layers"> & { readonly layers: readonly L[] }) | undefined> {
    const names = await this.#names();
    const committed = highest(names, COMMITTING);
    for (const id of idsOf(names, MANIFEST).toReversed()) {
      const found = await this.#read(id, take);
      if ("manifest" in found) {
        if (id < committed) throw damaged(committed, `${nameOf(MANIFEST, committed)} is missing`);
        // The previous run may have crashed before it synced the manifest's name. Sync it before
        // deleting the checkpoints that it replaces.
        await this.#options.fileSystem.syncDirectory(this.#options.directory);
        this.#manifests.clear();
        this.#manifests.set(id, found.manifest);
        await this.#removeUnused(id);
        return { id, layers: found.layers, transactions: found.manifest.transactions };
      }
      if (id <= committed) throw damaged(id, `${found.damaged} cannot be read`);
    }
    if (committed >= 0) throw damaged(committed, `${nameOf(MANIFEST, committed)} is missing`);
    this.#manifests.clear();
    return undefined;
  }

  save(checkpoint: NewCheckpoint): Promise<SavedCheckpoint> {
    return this.#tracked(this.#save(checkpoint));
  }

  committing(id: number): Promise<void> {
    return this.#tracked(this.#commit(id));
  }

  /** Tracks an operation until it settles. */
  async #tracked<T>(operation: Promise<T>): Promise<T> {
    this.#inFlight.add(operation);
    try {
      return await operation;
    } finally {
      this.#inFlight.delete(operation);
    }
  }

  async #save({ id, base, layers, transactions }: NewCheckpoint): Promise<SavedCheckpoint> {
    await this.#names();
    const { fileSystem, directory } = this.#options;
    const before = base === undefined ? [] : await this.#layersOf(base);
    let references = [...before];
    let bytes = 0;
    for (const [at, layer] of layers.entries()) {
      const reference = await this.#writeLayer(`${nameOf(LAYER, id)}-${at}`, layer);
      bytes += reference.bytes;
      references.push(reference);
    }
    references = await this.#merged(id, references);
    const manifest = { id, layers: references, transactions };
    const encoded = encodeManifest(manifest, this.#options.codec);
    await writeWhole(fileSystem, this.#path(nameOf(MANIFEST, id)), [encoded]);
    await fileSystem.syncDirectory(directory);
    this.#manifests.set(id, manifest);
    await this.#removeUnused(id);
    return { bytes };
  }

  async #commit(id: number): Promise<void> {
    const { fileSystem, directory } = this.#options;
    await writeWhole(fileSystem, this.#path(nameOf(COMMITTING, id)), [Buffer.from(`${id}\n`)]);
    await fileSystem.syncDirectory(directory);
  }

  /** Releases the lock, but only after the operations that the run abandoned have settled. */
  async #release(dirLock: AsyncDisposable | undefined): Promise<void> {
    const release = async (): Promise<void> => dirLock?.[Symbol.asyncDispose]();
    if (this.#inFlight.size === 0) return release();
    void Promise.allSettled(this.#inFlight).then(release);
  }

  /** Merges the newest layers into one if there are too many. */
  async #merged(id: number, layers: LayerReference[]): Promise<LayerReference[]> {
    const { maxLayers, codec, giveWay = setImmediate } = this.#options;
    const sizes = layers.map(({ bytes }) => bytes);
    const from = mergeFrom(sizes, maxLayers);
    if (from === undefined) return layers;
    const opened: StoredLayer[] = [];
    for (const { name } of layers.slice(from)) {
      const layer = await this.#openLayer(name);
      if (!layer) throw damaged(id, `${name} cannot be read`);
      opened.push(layer);
    }
    const merged = mergeLayers(opened, from === 0, codec);
    const reference = await this.#writeLayer(`${nameOf(LAYER, id)}-merged`, merged, giveWay);
    return [...layers.slice(0, from), reference];
  }

  async #layersOf(base: number): Promise<readonly LayerReference[]> {
    const manifest = this.#manifests.get(base) ?? (await this.#readManifest(base));
    if (!manifest) throw damaged(base, `${nameOf(MANIFEST, base)} cannot be read`);
    return manifest.layers;
  }

  async #readManifest(id: number): Promise<Manifest | undefined> {
    const bytes = await ifExists(
      readFile(this.#options.fileSystem, this.#path(nameOf(MANIFEST, id))),
    );
    if (bytes) rejectEncrypted(this.#path(nameOf(MANIFEST, id)), bytes);
    return bytes && decodeManifest(bytes, this.#options.codec);
  }

  async #read<L>(
    id: number,
    take: (layer: StoredLayer) => Promise<L | undefined>,
  ): Promise<{ manifest: Manifest; layers: L[] } | { damaged: string }> {
    const manifest = await this.#readManifest(id);
    if (!manifest) return { damaged: nameOf(MANIFEST, id) };
    const layers: L[] = [];
    for (const reference of manifest.layers) {
      const opened = await this.#openLayer(reference.name);
      const layer = opened && (await take(opened));
      if (!layer) return { damaged: reference.name };
      layers.push(layer);
    }
    return { manifest, layers };
  }

  #openLayer(name: string): Promise<StoredLayer | undefined> {
    return openLayer(this.#options.fileSystem, this.#path(name));
  }

  async #writeLayer(
    name: string,
    layer: StoredLayer,
    giveWay?: () => Promise<void>,
  ): Promise<LayerReference> {
    let bytes = 0;
    const counted = async function* (): AsyncGenerator<Uint8Array> {
      for await (const part of encodeLayer(layer, giveWay)) {
        bytes += part.length;
        yield part;
      }
    };
    await writeWhole(this.#options.fileSystem, this.#path(name), counted());
    return { name, bytes };
  }

  /** Deletes unfinished files and the files that no retained checkpoint needs. */
  async #removeUnused(newest: number): Promise<void> {
    const { fileSystem, retain } = this.#options;
    const names = await this.#names();
    const ids = idsOf(names, MANIFEST).filter((id) => id <= newest);
    const retained = ids.slice(-retain);
    const needed = new Set<string>();
    for (const id of retained) {
      needed.add(nameOf(MANIFEST, id));
      const manifest = this.#manifests.get(id) ?? (await this.#readManifest(id));
      if (manifest) this.#manifests.set(id, manifest);
      for (const { name } of manifest?.layers ?? []) needed.add(name);
    }
    for (const id of this.#manifests.keys()) if (!retained.includes(id)) this.#manifests.delete(id);
    const newestCommit = highest(names, COMMITTING);
    // Delete manifests first, so that none refers to a deleted layer.
    const order = (name: string): number => (name.startsWith(MANIFEST) ? 0 : 1);
    for (const name of names.toSorted((a, b) => order(a) - order(b))) {
      if (!OWN_FILE.test(name) || needed.has(name) || name === nameOf(COMMITTING, newestCommit))
        continue;
      await ifExists(fileSystem.remove(this.#path(name)));
    }
  }

  async #names(): Promise<string[]> {
    const { fileSystem, directory } = this.#options;
    if (!this.#hasDirectory) await fileSystem.makeDirectory(directory);
    this.#hasDirectory = true;
    return fileSystem.list(directory);
  }

  #path(name: string): string {
    return `${this.#options.directory}/${name}`;
  }
}

const MANIFEST = "checkpoint-";
const LAYER = "layer-";
/**
 * Marks a checkpoint whose transactions sinks may have committed. Restoring an older one would
 * repeat that output.
 */
const COMMITTING = "committing-";
const ID_DIGITS = 12;
/** Names of the store's files. Other files in the directory are never read or deleted. */
const OWN_FILE =
  /^(?:(?:checkpoint|committing)-\d{12,}|layer-\d{12,}-(?:\d+|merged))(?:\.unfinished)?$/;

function nameOf(kind: string, id: number): string {
  return `${kind}${String(id).padStart(ID_DIGITS, "0")}`;
}

/** Returns the IDs of the files of one kind, in ascending order. */
function idsOf(names: readonly string[], kind: string): number[] {
  return names
    .filter((name) => OWN_FILE.test(name) && name.startsWith(kind) && !name.endsWith(UNFINISHED))
    .map((name) => Number(name.slice(kind.length)))
    .toSorted((a, b) => a - b);
}

function highest(names: readonly string[], kind: string): number {
  return idsOf(names, kind).at(-1) ?? -1;
}

function damaged(id: number, problem: string): StreamError {
  return new StreamError(
    "damaged-checkpoint",
    `checkpoint ${id}: ${problem}. Sinks may have committed this checkpoint, so an older one would repeat their output`,
  );
}

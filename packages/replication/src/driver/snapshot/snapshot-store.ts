import { type File, type FileSystem } from "@quorate/runtime";
import { encrypts, ifExists, serialQueue } from "@quorate/runtime/internal";
import { TransportError } from "@quorate/transport";
import type { LogPosition } from "../../core/entry.ts";
import { ReplicationError } from "../../replication-error.ts";
import { rethrowTranslated, SnapshotFile, type SnapshotSummary } from "./snapshot-file.ts";

const NAME = /^snapshot-(\d+)-(\d+)$/;
const TEMPORARY_SUFFIX = ".part";
/**
 * A partly received snapshot. Its name holds the position, length and checksum, which identify the
 * bytes.
 */
const RECEIVED_NAME = /^(snapshot-\d+-\d+)\.received-\d+-\d+\.part$/;

/** A snapshot that stays readable until it is closed, even if a newer one replaces it. */
export interface OpenSnapshot {
  readonly position: LogPosition;
  readonly file: SnapshotFile;
  close(): Promise<void>;
}

/** Describes a snapshot that another node is sending. */
export interface IncomingSnapshot {
  readonly position: LogPosition;
  readonly summary: SnapshotSummary;
  /** The encoded membership at the snapshot's position, or undefined for the initial membership. */
  readonly members: Uint8Array | undefined;
}

/** The bytes of a snapshot that follow the prefix `after`, which this node already has. */
export interface SnapshotRest {
  readonly after: SnapshotSummary;
  readonly chunks: AsyncIterable<Uint8Array>;
}

/** The file of an interrupted transfer. */
interface Unfinished {
  readonly path: string;
  readonly position: LogPosition;
}

/**
 * Stores a node's snapshots, one per file. It retains only the newest, and the partial file of an
 * interrupted transfer that is newer still.
 */
export class SnapshotStore {
  readonly #directory: string;
  readonly #fileSystem: FileSystem;
  #newest: LogPosition | undefined;
  #newestBytes = 0;
  /** Paths of the temporary files that are in use. */
  readonly #parts = new Set<string>();
  #unfinished: Unfinished | undefined;
  #partsMade = 0;
  readonly #serialized = serialQueue();

  constructor(directory: string, fileSystem: FileSystem) {
    this.#directory = directory;
    this.#fileSystem = fileSystem;
  }

  get isEncrypted(): boolean {
    return encrypts(this.#fileSystem);
  }

  /** Position of the newest snapshot. */
  get newest(): LogPosition | undefined {
    return this.#newest;
  }

  /** File size of the newest snapshot, or 0 if there is none. */
  get newestBytes(): number {
    return this.#newestBytes;
  }

  /** Finds the newest snapshot, and deletes files left by a crash that cannot be resumed. */
  async load(): Promise<void> {
    await this.#fileSystem.makeDirectory(this.#directory);
    // After a kill, the newest name may be only in the page cache. Sync it before deleting older
    // files.
    await this.#fileSystem.syncDirectory(this.#directory);
    for (const name of await this.#fileSystem.list(this.#directory)) {
      const position = positionOf(name);
      if (position && position.index > (this.#newest?.index ?? 0)) this.#newest = position;
      const received = positionOf(RECEIVED_NAME.exec(name)?.[1] ?? "");
      if (received && received.index > (this.#unfinished?.position.index ?? 0)) {
        this.#unfinished = { path: `${this.#directory}/${name}`, position: received };
      }
    }
    if (this.#newest) await this.#measure(this.#newest);
    await this.#removeOthers();
  }

  /**
   * Stores a snapshot durably and deletes the previous one, unless a newer one was stored in the
   * meantime. If `chunks` throws, so does this method, and nothing is stored. Calls may overlap.
   * For `members`, see `SnapshotFile`.
   */
  async save(
    position: LogPosition,
    chunks: AsyncIterable<Uint8Array>,
    members?: Uint8Array,
  ): Promise<void> {
    const part = this.#newPart(position);
    try {
      await this.#write(part, chunks, members);
      await this.#serialized(() => this.#install(part, position));
    } catch (error) {
      await this.#discard(part).catch(() => {}); // The original error is more useful.
      throw error;
    } finally {
      this.#parts.delete(part);
    }
  }

  /**
   * Stores a snapshot from another node, like `save`. `rest` is called with the prefixes that are
   * already on disk, and returns the bytes after one of them, or all bytes. After a transport error
   * the partial file is retained, until it is obsolete or another transfer starts. Calls must not
   * overlap.
   */
  async receive(
    { position, summary, members }: IncomingSnapshot,
    rest: (prefixes: readonly SnapshotSummary[]) => Promise<SnapshotRest>,
  ): Promise<void> {
    const { bodyBytes, checksum } = summary;
    const name = `${this.#pathOf(position)}.received-${bodyBytes}-${checksum}`;
    const part = `${name}${TEMPORARY_SUFFIX}`;
    this.#parts.add(part);
    try {
      const file = await this.#openReceived(part, position);
      try {
        const prefixes = await SnapshotFile.prefixes(file, members, bodyBytes);
        if (prefixes.length === 0) await file.truncate(0);
        const { after, chunks } = await rest(prefixes);
        await SnapshotFile.write(file, chunks, members, after);
      } finally {
        await file.close();
      }
      await this.#serialized(() => this.#install(part, position));
      this.#unfinished = undefined;
    } catch (error) {
      // Do not resume a file that is corrupt or that filled the disk.
      if (!(error instanceof TransportError)) await this.#discardUnfinished().catch(() => {});
      throw error;
    } finally {
      this.#parts.delete(part);
    }
  }

  /**
   * Deletes a partly received snapshot that is obsolete now that the node has applied `index`.
   * Returns undefined if there is none.
   */
  reached(index: number): Promise<void> | undefined {
    return this.#isUnfinishedObsolete(index)
      ? this.#discardUnfinished().catch(() => {})
      : undefined;
  }

  /**
   * Opens the newest snapshot; the caller closes it.
   *
   * @throws {ReplicationError} `damaged`.
   */
  open(): Promise<OpenSnapshot | undefined> {
    // Serialized, so that a newer snapshot cannot delete the file before it is open.
    return this.#serialized(async () => {
      const position = this.#newest;
      if (!position) return undefined;
      const path = this.#pathOf(position);
      const file = await SnapshotFile.open(path, await this.#fileSystem.open(path));
      return { position, file, close: () => file.close() };
    }).catch(rethrowTranslated);
  }

  /**
   * Writes and opens a temporary snapshot that does not replace the newest. Closing it deletes it.
   */
  async openAside(
    position: LogPosition,
    chunks: AsyncIterable<Uint8Array>,
    members?: Uint8Array,
  ): Promise<OpenSnapshot> {
    const part = this.#newPart(position);
    const discard = (): Promise<void> =>
      this.#discard(part).finally(() => this.#parts.delete(part));
    try {
      await this.#write(part, chunks, members);
      const file = await SnapshotFile.open(part, await this.#fileSystem.open(part));
      return { position, file, close: () => file.close().then(discard) };
    } catch (error) {
      await discard().catch(() => {}); // The original error is more useful.
      throw error;
    }
  }

  async #openReceived(path: string, position: LogPosition): Promise<File> {
    if (this.#unfinished?.path === path) return this.#fileSystem.open(path);
    await this.#discardUnfinished();
    this.#unfinished = { path, position };
    return this.#fileSystem.open(path, { create: "new" });
  }

  #isUnfinishedObsolete(index: number): boolean {
    const unfinished = this.#unfinished;
    if (!unfinished || this.#parts.has(unfinished.path)) return false;
    return unfinished.position.index <= index;
  }

  async #discardUnfinished(): Promise<void> {
    const path = this.#unfinished?.path;
    this.#unfinished = undefined;
    if (path) await this.#discard(path);
  }

  #newPart(position: LogPosition): string {
    const part = `${this.#pathOf(position)}.${this.#partsMade++}${TEMPORARY_SUFFIX}`;
    this.#parts.add(part);
    return part;
  }

  async #write(
    part: string,
    chunks: AsyncIterable<Uint8Array>,
    members: Uint8Array | undefined,
  ): Promise<void> {
    const file = await this.#fileSystem.open(part, { create: "new" });
    try {
      await SnapshotFile.write(file, chunks, members);
    } finally {
      await file.close();
    }
  }

  async #install(part: string, position: LogPosition): Promise<void> {
    if (position.index < (this.#newest?.index ?? 0)) return this.#discard(part);
    await this.#fileSystem.rename(part, this.#pathOf(position));
    await this.#fileSystem.syncDirectory(this.#directory);
    this.#newest = position;
    await this.#measure(position);
    await this.#removeOthers();
  }

  async #measure(position: LogPosition): Promise<void> {
    const file = await this.#fileSystem.open(this.#pathOf(position)).catch(rethrowTranslated);
    this.#newestBytes = await file.size();
    await file.close();
  }

  #pathOf({ index, term }: LogPosition): string {
    return `${this.#directory}/snapshot-${index}-${term}`;
  }

  async #removeOthers(): Promise<void> {
    const kept = this.#newest && this.#pathOf(this.#newest);
    if (this.#isUnfinishedObsolete(this.#newest?.index ?? 0)) this.#unfinished = undefined;
    for (const name of await this.#fileSystem.list(this.#directory)) {
      const path = `${this.#directory}/${name}`;
      const isOurs = positionOf(name) !== undefined || name.endsWith(TEMPORARY_SUFFIX);
      const isInUse = path === kept || path === this.#unfinished?.path || this.#parts.has(path);
      if (isOurs && !isInUse) await this.#discard(path);
    }
  }

  async #discard(path: string): Promise<void> {
    await ifExists(this.#fileSystem.remove(path));
  }
}

function positionOf(name: string): LogPosition | undefined {
  const match = NAME.exec(name);
  if (!match) return undefined;
  const position = { index: Number(match[1]), term: Number(match[2]) };
  if (Number.isSafeInteger(position.index) && Number.isSafeInteger(position.term)) return position;
  throw new ReplicationError("damaged", `${name} is not a valid snapshot file name`);
}

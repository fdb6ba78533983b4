import type { FileSystem } from "@quorate/runtime";
import { rejectEncrypted, replaceFile } from "@quorate/runtime/internal";
import { crc32 } from "node:zlib";
import type { PartitionKey } from "../core/state.ts";
import { packInPieces, type Pieces, unpack } from "../packing.ts";
import { QueueError } from "../queue-error.ts";
import type { StoredLog } from "./partition-log.ts";
import { withFile } from "./segments.ts";

/** The contents of the checkpoint file. They are stored packed, after a CRC-32. */
export interface Checkpoint<Bytes = Uint8Array> {
  readonly format: number;
  /** The packed `QueueState`. */
  readonly state: Bytes;
  /** Values that the replicated log stores with the state, such as the last applied index. */
  readonly notes: Map<string, Uint8Array>;
  readonly logs: ReadonlyMap<PartitionKey, StoredLog>;
}

/** Version of the checkpoint and snapshot formats. */
export const FORMAT = 1;
const NAME = "checkpoint";
const CRC_BYTES = 4;

/** @throws {QueueError} `damaged`. */
export function requireFormat(source: string, format: number): void {
  if (format === FORMAT) return;
  const message = `${source} has format ${format}, which a later version wrote; upgrade this node`;
  throw new QueueError("damaged", message);
}

/** The file that defines a node's state after a restart. It is replaced atomically. */
export class CheckpointFile {
  /** Size of the file when it was last read or written. */
  bytes = 0;
  readonly #fileSystem: FileSystem;
  readonly #directory: string;
  readonly #path: string;

  constructor(fileSystem: FileSystem, directory: string) {
    this.#fileSystem = fileSystem;
    this.#directory = directory;
    this.#path = `${directory}/${NAME}`;
  }

  /** Reads the file at startup. Returns undefined for a new node. @throws {QueueError} `damaged`. */
  async recover(): Promise<Checkpoint | undefined> {
    // A killed process may have renamed the file without syncing the directory.
    await this.#fileSystem.syncDirectory(this.#directory);
    const names = await this.#fileSystem.list(this.#directory);
    if (names.includes(`${NAME}.new`)) await this.#fileSystem.remove(`${this.#path}.new`);
    if (names.includes(NAME)) return this.read();
    if (!names.some((name) => name.endsWith(".segment"))) return undefined;
    throw new QueueError("damaged", `${this.#path} is missing`);
  }

  /** @throws {QueueError} `damaged`. */
  async read(): Promise<Checkpoint> {
    const bytes = await withFile(this.#fileSystem.open(this.#path), async (file) => {
      const all = Buffer.alloc(await file.size());
      await file.read(all, 0);
      return all;
    });
    rejectEncrypted(this.#path, bytes);
    const body = bytes.subarray(CRC_BYTES);
    if (body.length === 0 || bytes.readUInt32BE() !== crc32(body))
      throw new QueueError("damaged", `${this.#path} is damaged: its checksum does not match`);
    const checkpoint = unpack(body) as Checkpoint;
    requireFormat(this.#path, checkpoint.format);
    this.bytes = bytes.length;
    return checkpoint;
  }

  /** Resolves when the new file is durable. The segments that it lists must already be durable. */
  async write(checkpoint: Checkpoint<Uint8Array | Pieces>): Promise<void> {
    const body = packInPieces(checkpoint);
    await replaceFile(this.#fileSystem, this.#path, async (file) => {
      const crc = Buffer.alloc(CRC_BYTES);
      let position = CRC_BYTES;
      for (const chunk of body.chunks()) {
        crc.writeUInt32BE(crc32(chunk, crc.readUInt32BE()));
        await file.write(chunk, position);
        position += chunk.length;
      }
      await file.write(crc, 0);
    });
    this.bytes = CRC_BYTES + body.length;
  }
}

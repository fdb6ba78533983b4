import {
  closeSync,
  constants,
  fdatasyncSync,
  mkdirSync,
  openSync,
  write,
  writeSync,
} from "node:fs";
import { join } from "node:path";
import { lastIndexOf } from "./batch.ts";

const FILE_BYTES = 64 * 2 ** 20;

/** Writes batches durably to a file whose blocks are already allocated, and wraps around at its end. */
export class RingFile {
  readonly #descriptor: number;
  readonly #onDurable: (index: number) => void;
  readonly #queued: Buffer[] = [];
  #position = 0;
  #isWriting = false;

  constructor(directory: string, onDurable: (index: number) => void) {
    mkdirSync(directory, { recursive: true });
    const path = join(directory, "log");
    const created = openSync(path, "w");
    const zeros = Buffer.alloc(2 ** 16);
    for (let at = 0; at < FILE_BYTES;) at += writeSync(created, zeros);
    fdatasyncSync(created);
    closeSync(created);
    this.#descriptor = openSync(path, constants.O_WRONLY | constants.O_DSYNC);
    this.#onDurable = onDurable;
  }

  append(batch: Buffer): void {
    this.#queued.push(batch);
    if (!this.#isWriting) this.#writeQueued();
  }

  #writeQueued(): void {
    const batches = this.#queued.splice(0);
    const last = batches.at(-1);
    this.#isWriting = last !== undefined;
    if (!last) return;
    const bytes = batches.length === 1 ? last : Buffer.concat(batches);
    if (this.#position + bytes.length > FILE_BYTES) this.#position = 0;
    write(this.#descriptor, bytes, 0, bytes.length, this.#position, (error, written) => {
      if (error || written < bytes.length) throw error ?? new Error("a write was incomplete");
      this.#position += written;
      this.#writeQueued();
      this.#onDurable(lastIndexOf(last));
    });
  }
}

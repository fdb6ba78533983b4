import { type File, FileSystemError } from "@quorate/runtime";
import { is } from "@quorate/runtime/options/internal";
import { OFFSET, validateFor } from "./validate.ts";

/** One caller's view of a file that several callers may have open. Validates the arguments. */
export class FileHandle implements File {
  readonly #path: string;
  readonly #shared: File;
  readonly #release: () => Promise<void>;
  #isClosed = false;

  /** @param release Called once, when the handle is closed. */
  constructor(path: string, shared: File, release: () => Promise<void>) {
    this.#path = path;
    this.#shared = shared;
    this.#release = release;
  }

  async read(into: Uint8Array, position: number): Promise<number> {
    this.#checkTransfer(into, position);
    return this.#file.read(into, position);
  }

  async write(bytes: Uint8Array, position: number): Promise<void> {
    this.#checkTransfer(bytes, position);
    return this.#file.write(bytes, position);
  }

  async writeDurably(bytes: Uint8Array, position: number): Promise<void> {
    this.#checkTransfer(bytes, position);
    return this.#file.writeDurably(bytes, position);
  }

  async sync(): Promise<void> {
    return this.#file.sync();
  }

  async truncate(size: number): Promise<void> {
    validateFor(this.#path, "size", size, OFFSET);
    return this.#file.truncate(size);
  }

  async size(): Promise<number> {
    return this.#file.size();
  }

  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    await this.#release();
  }

  get #file(): File {
    if (!this.#isClosed) return this.#shared;
    throw new FileSystemError("closed", this.#path, `${this.#path} is closed`);
  }

  #checkTransfer(buffer: Uint8Array, position: number): void {
    validateFor(this.#path, "the buffer", buffer, is.bytes);
    validateFor(this.#path, "position", position, OFFSET);
  }
}

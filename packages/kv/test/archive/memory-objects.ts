import type { ObjectStore, StoredObject } from "../../src/archive/index.ts";
import { KvError } from "../../src/index.ts";

/** An object store in memory, which counts its listings. */
export class MemoryObjects implements ObjectStore {
  readonly contents: Map<string, Buffer> = new Map();
  listings = 0;

  async list(): Promise<readonly StoredObject[]> {
    this.listings++;
    const objects = [...this.contents].map(([name, { length }]) => ({ name, bytes: length }));
    return objects.sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  async put(name: string, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const all: Uint8Array[] = [];
    for await (const chunk of chunks) all.push(chunk);
    this.contents.set(name, Buffer.concat(all));
  }

  async *get(name: string): AsyncGenerator<Uint8Array> {
    const bytes = this.contents.get(name);
    if (!bytes) throw new KvError("not-found", `object ${name} not found`);
    yield bytes;
  }

  async remove(name: string): Promise<void> {
    this.contents.delete(name);
  }

  /** Flips a bit in the last byte of an object. */
  corrupt(name: string): void {
    const bytes = this.contents.get(name)!;
    bytes[bytes.length - 1]! ^= 1;
  }
}

import { createHash } from "node:crypto";
import { expect, it } from "vitest";
import type { ObjectStore } from "../../src/archive/index.ts";

const ODD_NAMES = [
  "a b",
  "a+b",
  "a%20b",
  "100%",
  "%2B",
  "a&b=c?d#e",
  "it's (1) *!",
  "~tilde",
  "a:b;c,d@e$f",
  "Käse",
  "ka\u0308se",
  "漢字",
  "😀",
  ".hidden",
  "a..b",
  "-dash",
  "<tag>",
  '"quoted"',
  "x".repeat(200),
];

/**
 * The compliance suite for `ObjectStore`.
 *
 * @param open Returns a new, empty store at each call.
 */
export function itIsAnObjectStore(open: () => ObjectStore): void {
  it.each([0, 1, 100_000, 20 * 1_048_576])("round-trips an object of %i bytes", async (bytes) => {
    const store = open();
    await store.put("it", patterned(bytes));
    expect(await sumOf(store.get("it"))).toEqual(await sumOf(patterned(bytes)));
    expect(await store.list()).toEqual([{ name: "it", bytes }]);
  });

  it("lists all objects, in the order of their names", async () => {
    const store = open();
    expect(await store.list()).toEqual([]);
    for (const name of ["b", "a-1", "B", "a", "a.1", "10", "9"]) await store.put(name, text(name));
    const names = (await store.list()).map(({ name }) => name);
    expect(names).toEqual(["10", "9", "B", "a", "a-1", "a.1", "b"]);
  });

  it("accepts and distinguishes names with any characters", async () => {
    const store = open();
    for (const name of ODD_NAMES) await store.put(name, text(`of ${name}`));
    expect((await store.list()).map(({ name }) => name)).toEqual(ODD_NAMES.toSorted());
    for (const name of ODD_NAMES) expect(await textOf(store, name)).toBe(`of ${name}`);
    for (const name of ODD_NAMES) await store.remove(name);
    expect(await store.list()).toEqual([]);
  });

  it("replaces an object of the same name", async () => {
    const store = open();
    await store.put("it", text("first, and longer"));
    await store.put("it", text("second"));
    expect(await textOf(store, "it")).toBe("second");
    expect(await store.list()).toEqual([{ name: "it", bytes: 6 }]);
  });

  it("removes an object, and ignores a missing one", async () => {
    const store = open();
    await store.put("it", text("it"));
    await store.put("other", text("other"));
    await store.remove("it");
    await store.remove("it");
    expect((await store.list()).map(({ name }) => name)).toEqual(["other"]);
  });

  it("reading a missing object fails with not-found", async () => {
    const chunks = open().get("it");
    await expect(sumOf(chunks)).rejects.toMatchObject({ name: "KvError", code: "not-found" });
  });

  // At 9 MiB, a multipart upload has already sent its first part.
  it.each([10, 9 * 1_048_576])(
    "shows nothing of a put that fails after %i bytes",
    async (bytes) => {
      const store = open();
      await store.put("old", text("old"));
      for (const name of ["new", "old"]) {
        await expect(store.put(name, failing(bytes))).rejects.toThrow("the source failed");
      }
      expect(await store.list()).toEqual([{ name: "old", bytes: 3 }]);
      expect(await textOf(store, "old")).toBe("old");
    },
  );

  it("shows the old object until the new one is complete", async () => {
    const store = open();
    await store.put("it", text("old"));
    const seen: string[] = [];
    async function* watched(): AsyncGenerator<Uint8Array> {
      for await (const chunk of patterned(10 * 1_048_576)) {
        yield chunk;
        seen.push(await textOf(store, "it"));
      }
    }
    await store.put("it", watched());
    expect(new Set(seen)).toEqual(new Set(["old"]));
    expect(await store.list()).toEqual([{ name: "it", bytes: 10 * 1_048_576 }]);
  });
}

export async function* text(content: string): AsyncGenerator<Uint8Array> {
  yield Buffer.from(content);
}

/** Yields position-dependent bytes, in chunks of odd lengths that reuse one buffer. */
export async function* patterned(bytes: number): AsyncGenerator<Uint8Array> {
  const buffer = new Uint8Array(1_000_003);
  for (let at = 0; at < bytes; at += buffer.length) {
    buffer.fill(at % 251);
    yield buffer.subarray(0, bytes - at);
  }
}

/** Returns the length and the hash, to compare large contents. */
export async function sumOf(chunks: AsyncIterable<Uint8Array>): Promise<[number, string]> {
  const hash = createHash("sha256");
  let bytes = 0;
  for await (const chunk of chunks) {
    hash.update(chunk);
    bytes += chunk.length;
  }
  return [bytes, hash.digest("hex")];
}

export async function textOf(store: ObjectStore, name: string): Promise<string> {
  const chunks: Uint8Array[] = [];
  for await (const chunk of store.get(name)) chunks.push(chunk);
  return Buffer.concat(chunks).toString();
}

async function* failing(bytes: number): AsyncGenerator<Uint8Array> {
  yield* patterned(bytes);
  throw new Error("the source failed");
}

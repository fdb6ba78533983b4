import * as fc from "fast-check";
import { expect, it } from "vitest";
import { encryptedObjects, secretKey } from "../src/index.ts";

const KEYS = secretKey("old", Buffer.alloc(32, 1));
const NEW_KEYS = secretKey("new", Buffer.alloc(32, 2));
const BOTH_KEYS = {
  wrap: (key) => NEW_KEYS.wrap(key),
  unwrap: (wrapped) => (wrapped.keyId === "new" ? NEW_KEYS : KEYS).unwrap(wrapped),
};

/** Stores whole objects, and returns them with different chunk boundaries. */
class Bucket {
  objects = new Map();
  chunkBytes = 1_000;

  async list() {
    return [...this.objects].map(([name, { length }]) => ({ name, bytes: length }));
  }

  async put(name, chunks) {
    this.objects.set(name, await all(chunks));
  }

  async *get(name) {
    const object = this.objects.get(name);
    for (let at = 0; at < object.length; at += this.chunkBytes) {
      yield object.subarray(at, at + this.chunkBytes);
    }
  }

  async remove(name) {
    this.objects.delete(name);
  }
}

async function all(chunks) {
  const found = [];
  for await (const chunk of chunks) found.push(chunk);
  return Buffer.concat(found);
}

async function* each(chunks) {
  yield* chunks;
}

it("objects round-trip with any chunk sizes, and the bucket sees no plaintext", async () => {
  const sizes = fc.array(fc.integer({ min: 0, max: 150_000 }), { maxLength: 5 });
  await fc.assert(
    fc.property(sizes, fc.integer({ min: 1, max: 100_000 }), async (lengths, chunkBytes) => {
      const bucket = Object.assign(new Bucket(), { chunkBytes });
      const objects = encryptedObjects(bucket, { keys: KEYS });
      const chunks = lengths.map((length, at) => Buffer.alloc(length, `chunk ${at} `));
      await objects.put("backup", each(chunks));
      expect(bucket.objects.get("backup").includes("chunk")).toBe(false);
      expect(Buffer.compare(await all(objects.get("backup")), Buffer.concat(chunks))).toBe(0);
      expect(await objects.list()).toHaveLength(1);
    }),
    { numRuns: 30 },
  );
});

it("a modified, truncated, extended or spliced object is damaged, even with allowPlain", async () => {
  const bucket = new Bucket();
  const objects = encryptedObjects(bucket, { keys: KEYS, allowPlain: true });
  const text = Buffer.alloc(200_000, "ramen ");
  await objects.put("one", each([text]));
  await objects.put("other", each([text]));
  const [one, other] = [bucket.objects.get("one"), bucket.objects.get("other")];
  const changed = fc.oneof(fc.nat(20), fc.nat(one.length - 1)).map((at) => {
    const object = Buffer.from(one);
    object[at] ^= 1;
    return object;
  });
  const cut = fc.integer({ min: 20, max: one.length - 1 }).map((end) => one.subarray(0, end));
  const mixed = fc
    .integer({ min: 2_048, max: one.length - 1 })
    .map((at) => Buffer.concat([one.subarray(0, at), other.subarray(at)]));
  const longer = fc.constant(Buffer.concat([one, Buffer.from("?")]));
  await fc.assert(
    fc.property(fc.oneof(changed, cut, mixed, longer), async (object) => {
      bucket.objects.set("one", object);
      await expect(all(objects.get("one"))).rejects.toMatchObject({
        name: "FileSystemError",
        code: "damaged",
        path: "one",
      });
    }),
    { numRuns: 100 },
  );
});

it("unencrypted objects are read only with allowPlain", async () => {
  const bucket = new Bucket();
  const text = Buffer.alloc(5_000, "plain ");
  await bucket.put("old", each([text]));
  await expect(all(encryptedObjects(bucket, { keys: KEYS }).get("old"))).rejects.toMatchObject({
    code: "io-error",
    message: "old is not encrypted; set allowPlain to read it",
  });
  const either = encryptedObjects(bucket, { keys: KEYS, allowPlain: true });
  expect(Buffer.compare(await all(either.get("old")), text)).toBe(0);
});

it("a missing key is an io-error that names the key", async () => {
  const bucket = new Bucket();
  await encryptedObjects(bucket, { keys: KEYS }).put("backup", each([Buffer.from("ramen")]));
  const unwrap = async ({ keyId }) => {
    throw new Error(`key "${keyId}" not found`);
  };
  const objects = encryptedObjects(bucket, { keys: { ...KEYS, unwrap } });
  await expect(all(objects.get("backup"))).rejects.toMatchObject({
    code: "io-error",
    message: 'backup cannot be decrypted: key "old" not found',
  });
});

it("a rotated object needs only the new key, and its old header opens nothing", async () => {
  const bucket = new Bucket();
  const text = Buffer.alloc(100_000, "ramen ");
  const old = encryptedObjects(bucket, { keys: KEYS });
  await old.put("backup", each([text]));
  const oldSlot = bucket.objects.get("backup").subarray(0, 2_048);
  const both = encryptedObjects(bucket, { keys: BOTH_KEYS });
  expect([await both.rotate("backup"), await both.rotate("backup")]).toEqual([true, false]);
  const read = await all(encryptedObjects(bucket, { keys: NEW_KEYS }).get("backup"));
  expect(read.equals(text)).toBe(true);
  await expect(all(old.get("backup"))).rejects.toMatchObject({ code: "io-error" });
  oldSlot.copy(bucket.objects.get("backup"));
  await expect(all(old.get("backup"))).rejects.toMatchObject({ code: "damaged" });
});

it("rotation does not replace a truncated object", async () => {
  const bucket = new Bucket();
  await encryptedObjects(bucket, { keys: KEYS }).put("backup", each([Buffer.from("ramen")]));
  const truncated = bucket.objects.get("backup").subarray(0, -72);
  bucket.objects.set("backup", truncated);
  const both = encryptedObjects(bucket, { keys: BOTH_KEYS });
  await expect(both.rotate("backup")).rejects.toMatchObject({ code: "damaged" });
  expect(bucket.objects.get("backup")).toBe(truncated);
});

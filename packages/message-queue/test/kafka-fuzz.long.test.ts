import { seededRandom } from "@quorate/runtime";
import { gzipSync, zstdCompressSync } from "node:zlib";
import { describe, expect, it } from "vitest";
import { HEADER_BYTES, requireBatch, withRecords } from "../src/core/record-batch.ts";
import { APIS } from "../src/kafka/messages.generated.ts";
import { serveKafka } from "../src/kafka/serve-kafka.ts";
import { WireReader } from "../src/kafka/wire.ts";
import { QueueError } from "../src/queue-error.ts";
import { recordsOf, summaryOf } from "../src/records.ts";
import { batchOf, started, upTo, valuesOf } from "./fixtures.ts";
import { apiNamed, encodeRequest, framed, frameClient } from "./kafka-fixtures.ts";

const MAX_ITEMS = 200_000;
const EXTREMES = ["7fffffff", "ffffffff", "80000000", "00000000", "ffffffff0f", "7fff", "ff"];
/** The reasons for which the server may close a connection. Anything else is a bug. */
const EXPECTED_REFUSAL =
  /closed: (the request |API -?\d+ is|version -?\d+ of|a Produce |a late |the client sent )/;

function fuzzer(seed) {
  const random = seededRandom(seed);
  const below = (limit) => Math.floor(random.next() * limit);
  const pick = (items) => items[below(items.length)];

  /** Mostly returns values that refer to existing things, so that requests reach the log. */
  const scalar = (type, name) => {
    if (name === "records") return batchOf([1, 2]);
    if (name === "resourceType") return pick([2, 2, 4]);
    if (name.endsWith("TimeoutMs")) return pick([10_000, 10_000, -1]);
    if (type === "bool") return below(2) === 0;
    if (type === "bytes") return Buffer.alloc(below(12));
    if (type === "uuid") return "0".repeat(32);
    if (type !== "string") return pick([0, 0, 0, 1, 1, -1, 2]);
    if (name === "value") return pick(["1", "-1", "compact", ""]);
    return pick(["t", "t", "t", "t", "", "retention.ms", "__proto__", "cleanup.policy"]);
  };
  const valid = (layout) =>
    Object.fromEntries(
      layout.map(({ name, type, isList, nullFrom }) => {
        if (nullFrom !== undefined && below(4) === 0) return [name, null];
        const one = () => (typeof type === "string" ? scalar(type, name) : valid(type));
        return [name, isList ? upTo(pick([0, 1, 1, 2])).map(one) : one()];
      }),
    );
  const mutate = (original) => {
    let bytes = Buffer.from(original);
    for (let left = below(3); left > 0 && bytes.length > 0; left--) {
      const at = below(bytes.length);
      const mutations = [
        () => (bytes[at] ^= 1 << below(8)),
        () => (bytes[at] = below(256)),
        () => bytes.write(pick(EXTREMES), at, "hex"),
        () => (bytes = bytes.subarray(0, at)),
        () => (bytes = Buffer.concat([bytes.subarray(0, at), bytes.subarray(below(bytes.length))])),
      ];
      pick(mutations)();
    }
    return bytes;
  };
  const request = () => {
    const { name, versions, request: layout } = pick(APIS);
    const version = versions[0] + below(versions[1] - versions[0] + 1);
    return mutate(encodeRequest(name, valid(layout), version).subarray(4));
  };
  return { request, mutate, pick };
}

/** Whether the server may hold back its response: to acks=0, a long poll, or a rebalance. */
const mayWait = (request) => request.length > 1 && [0, 1, 11, 14].includes(request.readInt16BE());

async function fuzzServer(seed, requests) {
  const queue = await started();
  const failures = [];
  queue.onFailure((error) => failures.push(error));
  const onClientError = (error) =>
    EXPECTED_REFUSAL.test(error.message) || failures.push(error.cause);
  const { port } = await serveKafka(queue, { port: 0, onClientError });
  const { request } = fuzzer(seed);
  let client = await frameClient(port);
  for (let count = 0; count < requests; count++) {
    if (count % 50 === 0) await queue.createTopic("t").catch(() => {});
    const bytes = request();
    if (mayWait(bytes)) (await frameClient(port)).socket.resume().end(framed(bytes));
    else if (!(await client.send(framed(bytes)))) client = await frameClient(port);
    expect(failures, `seed ${seed}, request ${count}: ${bytes.toString("hex")}`).toEqual([]);
  }
  // The oldest versions have the tightest limits for what other clients have stored.
  const { groups } = await client.ask("ListGroups", {}, 0);
  await client.ask("DescribeGroups", { groups: groups.map(({ groupId }) => groupId) }, 0);
  for (const { name } of await queue.topics())
    await valuesOf(
      queue.topic(name, { encode: (value) => value, decode: (value) => value }).read(),
    );
  await queue.groups();
  expect(failures).toEqual([]);
  await queue.close();
}

describe("mutated requests", () => {
  it("get a response or a closed connection, and never stop the node", () => fuzzServer(0, 500));

  it("never stop the node in a longer run", async () => {
    const seeds = Number(process.env["FUZZ_SEEDS"] ?? 3);
    for (let seed = 1; seed <= seeds; seed++) await fuzzServer(seed, 2_000);
  });
});

it("a mutated batch with a valid checksum is rejected, or decodes", () => {
  const { mutate } = fuzzer(1);
  const good = batchOf([1, 22, 333]);
  let accepted = 0;
  for (let count = 0; count < 3_000; count++) {
    const batch = withRecords(good, 3, mutate(good.subarray(HEADER_BYTES)), 0);
    try {
      requireBatch(batch);
    } catch (error) {
      if (error instanceof QueueError) continue;
      throw error;
    }
    expect(recordsOf(batch).map(({ offset }) => offset)).toEqual([0, 1, 2]);
    accepted++;
  }
  expect(accepted).toBeGreaterThan(1_000);
});

describe("limits", () => {
  const parse = (name, version, bytes) =>
    new WireReader(bytes, apiNamed(name), version).structure(apiNamed(name).request);

  it("a request may list 200,000 items, and a longer list is rejected by its length", () => {
    const list = Buffer.alloc(4 + 2 * MAX_ITEMS);
    list.writeInt32BE(MAX_ITEMS);
    expect(parse("DeleteGroups", 0, list).groupsNames).toHaveLength(MAX_ITEMS);
    list.writeInt32BE(MAX_ITEMS + 1);
    expect(() => parse("DeleteGroups", 0, list.subarray(0, 4))).toThrow("more than 200000 items");
  });

  it("a string that would be too long to send back is rejected", () => {
    const invalidUtf8 = Buffer.alloc(2 + 20_000, 0xff);
    invalidUtf8.writeInt16BE(20_000);
    expect(() => parse("SaslHandshake", 0, invalidUtf8)).toThrow("more than 32767 bytes");
  });

  it.each([
    [100 * 2 ** 20 + 1, {}],
    [8_193, { users: { ada: "sesame" } }],
  ])("a request of %i bytes is rejected by its length prefix", async (size, options) => {
    const { port } = await serveKafka(await started(), { port: 0, ...options });
    const prefix = Buffer.alloc(4);
    prefix.writeInt32BE(size);
    expect(await (await frameClient(port)).send(prefix)).toBeUndefined();
  });

  it("repeating a topic in a request does not multiply the response", async () => {
    const queue = await started();
    await queue.createTopic("t");
    using client = await frameClient((await serveKafka(queue, { port: 0 })).port);
    const { topics } = await client.ask("Metadata", { topics: [{ name: "t" }, { name: "t" }] });
    expect(topics).toHaveLength(1);
  });

  it.each([
    ["a zstd window", 4, "28b52ffd00a0010000", "too much memory"],
    ["a zstd content size", 4, "28b52ffda000000040010000", "too much memory"],
    ["a Snappy length", 2, "8080808004", "too big"],
  ])("%s of 1 GiB is rejected before it is allocated", (_, codec, hex, reason) => {
    const batch = withRecords(batchOf([1]), 1, Buffer.from(hex, "hex"), codec);
    expect(() => summaryOf(batch)).toThrow(reason);
  });

  it.each([
    ["gzip", 1, gzipSync],
    ["zstd", 4, zstdCompressSync],
  ])("%s decompression stops at 128 MiB", (_, codec, compress) => {
    const members = Buffer.concat(upTo(129).fill(compress(Buffer.alloc(2 ** 20))));
    expect(() => summaryOf(withRecords(batchOf([1]), 1, members, codec))).toThrow("134217728");
  });

  it("all zstd frames of a batch are read, and a truncated frame or other bytes are rejected", () => {
    const batch = batchOf([1]);
    const body = batch.subarray(HEADER_BYTES);
    const frames = Buffer.concat(
      [body.subarray(0, 3), body.subarray(3)].map((part) => zstdCompressSync(part)),
    );
    const read = (bytes: Buffer) => summaryOf(withRecords(batch, 1, bytes, 4));
    expect(read(frames)).toEqual(summaryOf(batch));
    expect(() => read(frames.subarray(0, -1))).toThrow("cannot be read");
    expect(() => read(Buffer.concat([frames, Buffer.from("junk")]))).toThrow("cannot be read");
  });
});

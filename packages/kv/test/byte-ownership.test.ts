import { afterEach, beforeEach, expect, it } from "vitest";
import { utf8, withPrefix } from "../src/index.ts";
import { startLocalKv } from "../src/local/index.ts";

let store;
let kv;

beforeEach(async () => {
  store = await startLocalKv();
  kv = await store.client();
});
afterEach(() => store[Symbol.asyncDispose]());

const nextEvents = async (watch) => (await watch.next()).value.events;

it("transferring one value to another thread leaves the others intact", async () => {
  const [a, b] = ["a", "b"].map((letter) => letter.repeat(100_000));
  await Promise.all([kv.put("a", a), kv.put("b", b)]);
  const [{ kvs }, other] = await Promise.all([kv.range(withPrefix("")), kv.get("b")]);
  const { value } = kvs[0];
  const moved = structuredClone(value, { transfer: [value.buffer] });
  expect([moved, kvs[1].value, other.value].map((bytes) => utf8(bytes))).toEqual([a, b, b]);
});

it("a small value does not retain the large reply that it arrived in", async () => {
  await Promise.all([kv.put("a", "x"), kv.put("b", Buffer.alloc(500_000))]);
  const [small] = await Promise.all([kv.get("a"), kv.get("b")]);
  expect(small.value.buffer.byteLength).toBeLessThan(500_000);
});

it("modifying the events of one watch affects no other watch and no cache", async () => {
  const [first, second] = [kv.watch(withPrefix("k")), kv.watch(withPrefix("k"))];
  await Promise.all([first.started, second.started]);
  const cache = await kv.cache("k");
  const modified = first.next().then(({ value }) => value.events.shift().kv.value.fill(0));
  await kv.put("k", "hello");
  await Promise.all([modified, cache.sync()]);
  expect((await nextEvents(second)).map((event) => utf8(event.kv.value))).toEqual(["hello"]);
  expect(cache.getString("k")).toBe("hello");
});

it("a watch follows the key at the time of the call, if the caller reuses its buffer", async () => {
  const key = Buffer.from("a");
  const watch = kv.watch(key);
  key.write("b");
  await watch.started;
  await Promise.all([kv.put("a", "1"), kv.put("b", "2")]);
  expect(utf8((await nextEvents(watch))[0].kv.key)).toBe("a");
});

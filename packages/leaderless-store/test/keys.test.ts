import { beforeEach, expect, it, vi } from "vitest";
import { NODES, VirtualStore } from "../sim/virtual-store.ts";
import { decode, encode } from "../src/codec.ts";
import { createLeaderlessClient, UnavailableError } from "../src/index.ts";
import { DEFAULT_SIZES } from "../src/stored-replica.ts";

const KEYS = ["", ...Array.from({ length: 19 }, (_, at) => `session/${at}`)].toSorted();
/** Anti-entropy runs once, at the start. */
const NO_SYNC = { syncEveryMs: 1e9 };

let store: VirtualStore;

beforeEach(async () => {
  store = new VirtualStore({ sizes: { ...DEFAULT_SIZES, pageBytes: 4_000 } });
  for (const name of NODES) await store.start(name, NO_SYNC);
  await store.clock.advance(1_000);
});

async function putAll(keys, value = "soup") {
  for (const key of keys) await store.run(store.clientAt("n1").put(key, value));
  await store.clock.advance(100);
}

async function remove(client, key) {
  await client.delete(key, { context: (await client.get(key)).context });
}

function list(client, options?, onKey?) {
  const collect = async () => {
    const keys: string[] = [];
    for await (const key of client.keys(options)) {
      keys.push(key);
      await onKey?.(key, keys.length);
    }
    return keys.toSorted();
  };
  return store.run(collect());
}

function isolate(name) {
  for (const other of NODES) if (other !== name) store.network.partition(name, other);
}

/** Creates a client whose requests pass through `intercept`, and that reads from n2 and n3. */
function clientWith(intercept) {
  const { transport } = store.running.get("n2");
  const request = (node, protocol, message, options) =>
    intercept(decode(message), (sent) => transport.request(node, protocol, encode(sent), options));
  return createLeaderlessClient(
    { nodes: ["n2", "n3"] },
    { transport: { maxMessageBytes: transport.maxMessageBytes, request }, clock: store.clock },
  );
}

it("lists nothing in an empty store", async () => {
  expect(await list(store.clientAt("n1"))).toEqual([]);
});

it("lists each acknowledged key once and no deleted one, although a node missed both", async () => {
  await putAll(KEYS.slice(0, 12));
  isolate("n3");
  await putAll(KEYS.slice(12));
  for (const key of KEYS.slice(1, 8)) await store.run(remove(store.clientAt("n1"), key));
  await store.stop("n1");
  store.network.heal();
  expect(await list(store.clientAt("n3"))).toEqual(["", ...KEYS.slice(8)]);
  expect(await list(store.clientAt("n3", { nodes: ["n3"], copies: 1 }))).toEqual(KEYS.slice(0, 12));
});

it("continues when a node stops, and while the listed keys are deleted", async () => {
  await putAll(KEYS);
  const client = store.clientAt("n3");
  const listed = await list(client, {}, async (key, count) => {
    if (count === 5) isolate("n1");
    await remove(client, key);
  });
  expect(listed).toEqual(KEYS);
  expect(await list(client)).toEqual([]);
});

it("does not count a node with a replaced disk, and fails without a quorum", async () => {
  isolate("n3");
  await putAll(KEYS);
  await store.stop("n1");
  await store.stop("n2");
  store.disks.delete("n2");
  store.network.heal();
  await store.start("n2");
  await expect(list(store.clientAt("n3"))).rejects.toThrow(UnavailableError);
});

it("transfers no values", async () => {
  await putAll(KEYS, "x".repeat(10_000));
  const onResponse = vi.fn<(response: Uint8Array) => Uint8Array>((response) => response);
  expect(await list(clientWith((request, send) => send(request).then(onResponse)))).toEqual(KEYS);
  expect(Math.max(...onResponse.mock.calls.map(([{ length }]) => length))).toBeLessThan(1_000);
});

it("lists the same keys from nodes that ignore keysOnly", async () => {
  await putAll(KEYS);
  await store.run(remove(store.clientAt("n1"), KEYS[3]));
  const client = clientWith((request, send) => send({ ...request, keysOnly: undefined }));
  expect(await list(client)).toEqual(KEYS.toSpliced(3, 1));
});

it("refuses nodes that ignore keysOnly by name", async () => {
  await putAll(["large"], "x".repeat(2_000_000));
  const client = clientWith((request, send) => send({ ...request, keysOnly: undefined }));
  await expect(list(client)).rejects.toThrow("runs Quorate 0.2.0 or earlier");
});

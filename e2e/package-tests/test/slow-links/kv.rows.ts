import { Readable } from "node:stream";
import { connectKv, scan, startKvNode, withPrefix } from "@quorate/kv";
import { addressOf, withAddresses } from "@quorate/test-kit/address-transport";
import { expect } from "vitest";
import type { Lab, Rows } from "@quorate/test-kit/slow-link-cases";

export const ITEMS = withPrefix("item/");
export const LARGEST = 1_570_000;
export const times = (count, size): number[] => Array(count).fill(size);
export const sum = (sizes) => sizes.reduce((a, b) => a + b, 0);

/** Starts a store, and a client with the default options. */
export async function startStore(lab: Lab, names) {
  const dependencies = async (name) => {
    const { transport, ...rest } = await lab.process(name);
    return { ...rest, createTransport: () => withAddresses(transport) };
  };
  const peers = names.map(addressOf);
  const nodes = await Promise.all(
    names.map(async (name) =>
      startKvNode({ directory: "/data", peers, listen: addressOf(name) }, await dependencies(name)),
    ),
  );
  lab.defer(() => Promise.all(nodes.map((node) => node.stop())));
  const { fileSystem: _, ...ofClient } = await dependencies(`client-${names[0]}`);
  const kv = await connectKv(peers, ofClient);
  lab.defer(() => kv.stop());
  await kv.get("ready");
  return { kv, leader: names[nodes.findIndex(({ log }) => log.status().role === "leader")] };
}

export async function fill(kv, sizes, ...options) {
  const puts = sizes.map((size, at) => kv.put(`item/${1e4 + at}`, Buffer.alloc(size), ...options));
  for (const { kind } of await Promise.all(puts)) expect(kind).toBe("committed");
}

export async function sizesOf(entries) {
  const sizes = [];
  for await (const { value } of entries) sizes.push(value.length);
  return sizes;
}

function reading(name, sizes, read) {
  return {
    name,
    bytes: sum(sizes),
    async prepare(lab) {
      const { kv } = await startStore(lab, ["a"]);
      await fill(kv, sizes);
      return async () => expect(await sizesOf(await read(kv))).toEqual(sizes);
    },
  };
}

function writing(count, size) {
  return {
    name: `${count} × ${size} bytes from a client to three nodes`,
    bytes: 3 * count * size,
    async prepare(lab) {
      const { kv } = await startStore(lab, ["a", "b", "c"]);
      return () => fill(kv, times(count, size), { timeoutMs: 60_000 });
    },
  };
}

const UNEVEN = [...times(300, 1), ...times(140, 50_000)];

export const rows: Rows = {
  transfers: [
    writing(1, LARGEST),
    writing(12, 500_000),
    reading("a scan of the largest values", times(5, LARGEST), (kv) => scan(kv, ITEMS)),
    reading("a scan of tiny and then large values", UNEVEN, (kv) => scan(kv, ITEMS)),
    reading("a cache of tiny and then large values", UNEVEN, async (kv) =>
      (await kv.cache("item/")).entries(),
    ),
    {
      name: "a backup beside a scan",
      bytes: 2 * 4 * LARGEST,
      async prepare(lab) {
        const { kv } = await startStore(lab, ["a"]);
        await fill(kv, times(4, LARGEST));
        return async () => {
          const exported = Readable.from(await kv.exportFrom(0));
          return Promise.all([exported.toArray(), sizesOf(scan(kv, ITEMS))]);
        };
      },
    },
    {
      name: "a backup and its restore",
      bytes: 2 * 5 * LARGEST,
      async prepare(lab) {
        const [from, to] = [await startStore(lab, ["a"]), await startStore(lab, ["b"])];
        await fill(from.kv, times(5, LARGEST));
        return async () => to.kv.importFrom([await from.kv.exportFrom(0)]);
      },
    },
  ],
  freezes: [
    {
      name: "a backup",
      withinMs: 1_300,
      async prepare(lab) {
        const { kv } = await startStore(lab, ["a", "b", "c"]);
        return async () => {
          lab.freeze("b"); // An export starts with the second node.
          await Readable.from(await kv.exportFrom(0)).toArray();
        };
      },
    },
    {
      name: "a scan",
      withinMs: 1_300,
      async prepare(lab) {
        const { kv, leader } = await startStore(lab, ["a", "b", "c"]);
        await fill(kv, [20_000]);
        return async () => {
          lab.freeze(leader);
          expect(await sizesOf(scan(kv, ITEMS))).toEqual([20_000]);
        };
      },
    },
  ],
};

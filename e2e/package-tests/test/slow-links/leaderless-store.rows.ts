import { createLeaderlessClient, startLeaderlessNode } from "@quorate/leaderless-store";
import { leaderlessBackup } from "@quorate/leaderless-store/internal";
import { pause } from "@quorate/runtime";
import { expect } from "vitest";
import type { Lab, Rows } from "@quorate/test-kit/slow-link-cases";

/** Creates a store of all nodes but c, lists c too, and writes a value for each of `keys`. */
async function start(lab: Lab, keys, size, options = {}, nodes = ["a", "b", "c"]) {
  let listed = nodes.filter((name) => name !== "c");
  const startNode = async (name) => {
    const node = await startLeaderlessNode(
      { directory: "/data", nodes: () => listed },
      await lab.process(name),
    );
    lab.defer(() => node.stop());
    return node;
  };
  const first = [];
  for (const name of listed) first.push(await startNode(name));
  while (first.some((node) => node.isRecovering)) await pause(lab.clock, 100);
  listed = nodes;
  const client = createLeaderlessClient({ nodes, ...options }, await lab.process("client"));
  const write = async (key) =>
    expect(await client.put(key, Buffer.alloc(size))).toMatchObject({ kind: "written" });
  for (const key of keys) await write(key);
  await pause(lab.clock, 3_000);
  const catchUp = async () => {
    const node = await startNode("c");
    while (node.size < new Set(keys).size) await pause(lab.clock, 100);
  };
  return { client, write, startNode, catchUp };
}

function catchUpWith(siblings, size) {
  return {
    name: `a new node's copy of ${siblings} × ${size} bytes in one key`,
    bytes: siblings * size,
    prepare: async (lab) => (await start(lab, Array(siblings).fill("key"), size)).catchUp,
  };
}

function catchUpOnSharedLink(count, size) {
  return {
    name: `a new node's copy of ${count} × ${size} bytes on one slow link to four peers`,
    bytes: count * size,
    async prepare(lab) {
      const keys = Array.from({ length: count }, (_, at) => `k${at}`);
      const { catchUp } = await start(lab, keys, size, {}, ["a", "b", "c", "d", "e"]);
      lab.share("c", 125_000);
      return catchUp;
    },
  };
}

export const rows: Rows = {
  transfers: [
    catchUpWith(6, 2 ** 20),
    catchUpWith(1, 16_000_000),
    catchUpOnSharedLink(1, 12_000_000),
    catchUpOnSharedLink(40, 200_000),
    {
      name: "a new node's copy of small keys at an eighth of that rate",
      bytes: 3_000_000,
      async prepare(lab) {
        const { catchUp } = await start(
          lab,
          Array.from({ length: 30 }, (_, at) => `k${at}`),
          100_000,
        );
        lab.limit("c", 125_000);
        return catchUp;
      },
    },
    {
      name: "a backup of 6 MB in one key from two nodes",
      bytes: 2 * 6_000_000,
      async prepare(lab) {
        const { client } = await start(lab, ["key"], 6_000_000);
        return async () => {
          const { chunks } = await leaderlessBackup(client).export("");
          let bytes = 0;
          for await (const chunk of chunks) bytes += chunk.length;
          expect(bytes).toBeGreaterThan(6_000_000);
        };
      },
    },
    {
      name: "12 × 900000 bytes from a client to three nodes",
      bytes: 3 * 12 * 900_000,
      async prepare(lab) {
        const { write, startNode } = await start(lab, [], 900_000, { timeoutMs: 60_000 });
        await startNode("c");
        return () => Promise.all(Array.from({ length: 12 }, (_, at) => write(`key-${at}`)));
      },
    },
  ],
  freezes: [
    // A whole page from each of the three other peers would add over 20 s.
    { ...catchUpOnSharedLink(1, 12_000_000), withinMs: 115_000 },
    {
      name: "a sync after an outage, with one slow member,",
      withinMs: 20_000,
      async prepare(lab) {
        const keys = Array.from({ length: 30 }, (_, at) => `k${at}`);
        const { startNode } = await start(lab, keys, 100_000);
        lab.freeze("a");
        lab.freeze("b");
        const node = await startNode("c");
        await pause(lab.clock, 20_000);
        return async () => {
          lab.limit("a", 20_000);
          await pause(lab.clock, 6_000);
          lab.limit("b", 1_000_000);
          while (node.size < keys.length) await pause(lab.clock, 100);
        };
      },
    },
    {
      name: "a sync whose leading member turns slow",
      withinMs: 45_000,
      async prepare(lab) {
        const keys = Array.from({ length: 500 }, (_, at) => `k${at}`);
        const { startNode } = await start(lab, keys, 200_000);
        return async () => {
          lab.limit("a", 5_000_000);
          lab.limit("b", 2_000_000);
          const node = await startNode("c");
          while (node.size < keys.length * 0.8) await pause(lab.clock, 100);
          lab.limit("a", 30_000);
          while (node.size < keys.length) await pause(lab.clock, 100);
        };
      },
    },
    {
      name: "a sync of a large value, with one slow member,",
      withinMs: 20_000,
      async prepare(lab) {
        const { catchUp } = await start(lab, ["key"], 12_000_000);
        lab.limit("a", 20_000);
        return catchUp;
      },
    },
    {
      name: "a sync with a nearly dead link",
      withinMs: 6_000,
      async prepare(lab) {
        const { catchUp } = await start(lab, ["key"], 500_000);
        lab.limit("a", 20_000);
        return catchUp;
      },
    },
    {
      name: "a sync",
      withinMs: 5_500,
      async prepare(lab) {
        const { catchUp } = await start(lab, ["key"], 20_000);
        lab.freeze("a");
        return catchUp;
      },
    },
  ],
};

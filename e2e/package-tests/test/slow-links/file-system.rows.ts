import { createFileSystem, startFileSystemNode } from "@quorate/file-system";
import { connectKv } from "@quorate/kv";
import { pause } from "@quorate/runtime";
import { addressOf, withAddresses } from "@quorate/test-kit/address-transport";
import { expect } from "vitest";
import type { Lab, Rows } from "@quorate/test-kit/slow-link-cases";

const MIB = 2 ** 20;

/** Metadata and blocks share the nodes' connections. `leader` leads the metadata store. */
async function start(lab: Lab, names) {
  const peers = names.map(addressOf);
  const disks = {};
  const nodes = await Promise.all(
    names.map(async (name) => {
      const { transport, ...rest } = await lab.process(name);
      disks[name] = rest.fileSystem;
      return startFileSystemNode(
        { directory: "/data", peers, listen: addressOf(name) },
        { ...rest, createTransport: () => withAddresses(transport) },
      );
    }),
  );
  lab.defer(() => Promise.all(nodes.map((node) => node.stop())));
  await Promise.all(nodes.map((node) => node.ready()));
  const [leader, ...followers] = names
    .map((name, at) => ({ name, node: nodes[at], disk: disks[name] }))
    .toSorted((a, b) => Number(isLeader(b.node)) - Number(isLeader(a.node)));
  return { peers, leader, followers, follower: followers[0] };
}

const isLeader = (node) => node.log.status().role === "leader";

/** Connects a process without a node. As in the guide, its metadata has its own connections. */
async function connect(lab: Lab, peers, latencyMs = 0) {
  const { transport: ofKv, clock, random } = await lab.process("client-kv");
  const kv = await connectKv(peers, { clock, random, createTransport: () => withAddresses(ofKv) });
  lab.defer(() => kv.stop());
  const transport = withAddresses((await lab.process("client")).transport);
  const request = async (...args) => {
    const response = await transport.request(...args);
    if (latencyMs > 0) await pause(clock, latencyMs);
    return response;
  };
  return createFileSystem({}, { kv, transport: { ...transport, request }, clock, random });
}

const forFiles = (count, work) =>
  Promise.all(Array.from({ length: count }, (_, at) => work(`/${at}`)));

const writeFiles = (fs, count, options = {}) =>
  forFiles(count, (path) => fs.writeFile(path, Buffer.alloc(MIB), options));

const readFiles = (fs, count) =>
  forFiles(count, async (path) => expect((await fs.readFile(path)).length).toBe(MIB));

function writing(count, role) {
  return {
    name: `writing ${count} files of 1 MiB at once on the ${role} of three nodes`,
    bytes: 2 * count * MIB,
    async prepare(lab) {
      const { node } = (await start(lab, ["a", "b", "c"]))[role];
      return () => writeFiles(node.files, count);
    },
  };
}

function writesWithout(name, breakNode) {
  return {
    name,
    // One timeout of a storage node, and the round trips to the metadata store.
    withinMs: 10_700,
    async prepare(lab) {
      const { peers, follower } = await start(lab, ["a", "b", "c"]);
      const fs = await connect(lab, peers);
      await fs.writeFile("/first", Buffer.alloc(20_000));
      breakNode(lab, follower);
      return () => writeFiles(fs, 4);
    },
  };
}

/** Delays the operations on blocks that `isSlow` selects. */
function slowDown(lab: Lab, disk, ms, isSlow) {
  const repaired = new AbortController();
  lab.defer(async () => repaired.abort());
  disk.onOperation = (...operation) => {
    const text = JSON.stringify(operation);
    if (text.includes("/blocks") && isSlow(text)) return pause(lab.clock, ms, [repaired.signal]);
  };
}

export const rows: Rows = {
  transfers: [
    writing(12, "leader"),
    writing(12, "follower"),
    writing(20, "leader"),
    writing(20, "follower"),
    {
      name: "restoring 36 files of 1 MiB",
      bytes: 2 * 36 * MIB,
      async prepare(lab) {
        const { node } = (await start(lab, ["a", "b", "c"])).follower;
        await writeFiles(node.files, 36);
        await node.backup("/data/backup");
        await forFiles(36, (path) => node.files.remove(path));
        return async () => {
          await node.restore("/data/backup");
          await readFiles(node.files, 36);
        };
      },
    },
    {
      name: "a node that reads 36 files of 1 MiB at once, most from other nodes, and changes names",
      bytes: 24 * MIB,
      async prepare(lab) {
        const { files } = (await start(lab, ["a", "b", "c"])).follower.node;
        await writeFiles(files, 36, { copies: 1 });
        const changeNames = async () => {
          for (let at = 0; at < 5; at++) await files.makeDirectory(`/directory-${at}`);
        };
        return () => Promise.all([readFiles(files, 36), changeNames()]);
      },
    },
    {
      name: "a client that writes and then reads 14 files of 1 MiB at once",
      bytes: 2 * 14 * MIB,
      async prepare(lab) {
        const fs = await connect(lab, (await start(lab, ["a"])).peers);
        return async () => {
          await writeFiles(fs, 14, { copies: 1 });
          await readFiles(fs, 14);
        };
      },
    },
    {
      name: "a client that writes 70 files of 1 MiB at once, more than its transport can queue,",
      bytes: 70 * MIB,
      async prepare(lab) {
        const fs = await connect(lab, (await start(lab, ["a"])).peers);
        return () => writeFiles(fs, 70, { copies: 1 });
      },
    },
    {
      name: "a block of 14 MiB that a spare node must fetch",
      bytes: 3 * 14 * MIB,
      async prepare(lab) {
        const { peers, followers } = await start(lab, ["a", "b", "c"]);
        const fs = await connect(lab, peers);
        async function* content() {
          yield Buffer.alloc(13 * MIB);
          const [first, second] = followers;
          const countOf = async ({ disk }) => (await disk.list("/data/blocks")).length;
          lab.freeze(((await countOf(first)) >= (await countOf(second)) ? first : second).name);
          yield Buffer.alloc(MIB);
        }
        return () => fs.writeFile("/file", content(), { copies: 2 });
      },
    },
  ],
  freezes: [
    writesWithout("a write over one slower link", (lab, { name }) => lab.limit(name, 150_000)),
    writesWithout("a write", (lab, { name }) => lab.freeze(name)),
    writesWithout("a write to a hung disk", (lab, { disk }) => {
      const repaired = new AbortController();
      disk.onOperation = () => pause(lab.clock, 1e9, [repaired.signal]);
      lab.defer(async () => repaired.abort());
    }),
    {
      name: "reading 12 small files beside a hung read",
      withinMs: 600,
      async prepare(lab) {
        const { peers, leader } = await start(lab, ["a"]);
        const fs = await connect(lab, peers);
        await fs.writeFile("/large", Buffer.alloc(MIB), { copies: 1 });
        await forFiles(12, (path) => fs.writeFile(path, Buffer.alloc(20_000), { copies: 1 }));
        return async () => {
          let operations = 0;
          slowDown(lab, leader.disk, 60_000, () => operations++ === 0);
          fs.readFile("/large").catch(() => {});
          await forFiles(12, (path) => fs.readFile(path));
        };
      },
    },
    {
      name: "writing 24 files over fast links to disks that sync in 600 ms",
      withinMs: 3_000,
      async prepare(lab) {
        const { peers, leader, followers } = await start(lab, ["a", "b", "c"]);
        const fs = await connect(lab, peers);
        return () => {
          lab.link.bytesPerSecond = Infinity;
          for (const { disk } of [leader, ...followers])
            slowDown(lab, disk, 600, (operation) => /sync/i.test(operation));
          return writeFiles(fs, 24);
        };
      },
    },
    {
      name: "a client's burst of 16 writes and then reads at 600 ms of latency",
      withinMs: 2_400,
      async prepare(lab) {
        const fs = await connect(lab, (await start(lab, ["a", "b", "c"])).peers, 600);
        return async () => {
          lab.link.bytesPerSecond = Infinity;
          await writeFiles(fs, 16);
          await readFiles(fs, 16);
        };
      },
    },
    {
      name: "a client's burst of 24 reads from a disk that takes 500 ms",
      withinMs: 800,
      async prepare(lab) {
        const { peers, leader } = await start(lab, ["a"]);
        const fs = await connect(lab, peers);
        await writeFiles(fs, 24, { copies: 1 });
        return () => {
          lab.link.bytesPerSecond = Infinity;
          slowDown(lab, leader.disk, 500, (operation) => operation.includes('"read"'));
          return readFiles(fs, 24);
        };
      },
    },
    {
      name: "the error of 12 writes without a majority",
      withinMs: 5_500,
      async prepare(lab) {
        const { name, node } = (await start(lab, ["a", "b", "c"])).follower;
        lab.freeze(name);
        return () =>
          forFiles(12, (path) =>
            expect(node.files.writeFile(path, Buffer.alloc(MIB))).rejects.toThrow("metadata store"),
          );
      },
    },
  ],
};

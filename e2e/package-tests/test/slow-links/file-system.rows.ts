import { createFileSystem, createStorageNode } from "@quorate/file-system";
import { startLocalKv } from "@quorate/kv/local";
import { pause } from "@quorate/runtime";
import { expect } from "vitest";
import type { Lab, Rows } from "@quorate/test-kit/slow-link-cases";

const MIB = 2 ** 20;

/** The metadata does not cross the links. */
async function start(lab: Lab, names) {
  const metadata = await startLocalKv({}, { clock: lab.clock });
  lab.defer(() => metadata[Symbol.asyncDispose]());
  const dependencies = async (name) => ({
    ...(await lab.process(name)),
    kv: await metadata.client(),
  });
  const disks = {};
  for (const name of names) {
    const own = await dependencies(name);
    const node = createStorageNode({ directory: "/data" }, own);
    lab.defer(() => node.stop());
    await node.start();
    disks[name] = own.fileSystem;
  }
  return { fs: createFileSystem({}, await dependencies("client")), disks };
}

const forFiles = (count, work) =>
  Promise.all(Array.from({ length: count }, (_, at) => work(`/${at}`)));

function writesWithout(name, breakNode) {
  return {
    name,
    withinMs: 10_500,
    async prepare(lab) {
      const { fs, disks } = await start(lab, ["a", "b", "c"]);
      await fs.writeFile("/first", Buffer.alloc(20_000));
      breakNode(lab, disks);
      return () => forFiles(4, (path) => fs.writeFile(path, Buffer.alloc(MIB)));
    },
  };
}

export const rows: Rows = {
  transfers: [
    {
      name: "writing 12 files of 1 MiB at once to three nodes",
      bytes: 3 * 12 * MIB,
      async prepare(lab) {
        const { fs } = await start(lab, ["a", "b", "c"]);
        return () => forFiles(12, (path) => fs.writeFile(path, Buffer.alloc(MIB)));
      },
    },
    {
      name: "writing and then reading 14 files of 1 MiB at once",
      bytes: 2 * 14 * MIB,
      async prepare(lab) {
        const { fs } = await start(lab, ["a"]);
        return async () => {
          await forFiles(14, (path) => fs.writeFile(path, Buffer.alloc(MIB), { copies: 1 }));
          await forFiles(14, async (path) => expect((await fs.readFile(path)).length).toBe(MIB));
        };
      },
    },
    {
      name: "a block of 14 MiB that a spare node must fetch",
      bytes: 3 * 14 * MIB,
      async prepare(lab) {
        const { fs, disks } = await start(lab, ["a", "b", "c"]);
        async function* content() {
          yield Buffer.alloc(13 * MIB);
          const countOf = async (name) => (await disks[name].list("/data")).length;
          lab.freeze((await countOf("a")) >= (await countOf("b")) ? "a" : "b");
          yield Buffer.alloc(MIB);
        }
        return () => fs.writeFile("/file", content(), { copies: 2 });
      },
    },
  ],
  freezes: [
    writesWithout("a write over one slower link", (lab) => lab.limit("a", 150_000)),
    writesWithout("a write", (lab) => lab.freeze("a")),
    writesWithout("a write to a hung disk", (lab, disks) => {
      const repaired = new AbortController();
      disks.a.onOperation = () => pause(lab.clock, 1e9, [repaired.signal]);
      lab.defer(async () => repaired.abort());
    }),
  ],
};

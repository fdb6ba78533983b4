import { fileJournal, startMaster, startWorker } from "../src/cluster/index.ts";
import { MemoryDisk } from "../src/testing/index.ts";
import { pause } from "@quorate/runtime";
import { crc32 } from "node:zlib";
import { ToyOutput, toyPlan } from "./cluster/toy-job.ts";
import { report } from "./tracker/tracked.ts";
import { type Lab, slowLinkCases } from "@quorate/test-kit/slow-link-cases";

async function master(lab: Lab, name, { maps = 1, partitions = 0, spec = "", ...options } = {}) {
  const { transport, clock, fileSystem } = await lab.process(name);
  const plan = () => ({
    ...toyPlan(
      Array.from({ length: maps }, () => []),
      partitions,
    ),
    spec,
  });
  const journal = fileJournal("/journal", { fileSystem });
  const output = Object.assign(new ToyOutput(), { commit: async () => {} });
  const started = await startMaster(
    { job: name, plan, ...options },
    { transport, clock, journal, output },
  );
  lab.defer(() => started.stop());
  return { result: started.result, journal };
}

/** Each task takes 3 s, and a map writes `bytes` for every partition. */
async function worker(lab: Lab, name, options, bytes = 0) {
  const { transport, clock } = await lab.process(name);
  const runTask = async ({ work }, { disk, directory }) => {
    await pause(clock, 3_000);
    if (work.kind !== "map") return { report: report({}) };
    const [file, data] = [`${directory}/out`, Buffer.alloc(bytes)];
    const writer = disk.create(file);
    writer.append(data);
    writer.close();
    const segment = { file, position: 0, bytes, blockBytes: bytes, records: 1, crc32: crc32(data) };
    const segments = Array.from({ length: work.partitions }, (_, partition) => ({
      ...segment,
      partition,
    }));
    return { report: report({}), segments };
  };
  const started = await startWorker(
    { masters: ["m1"], directory: "/work", ...options },
    { transport, clock, runTask, disk: new MemoryDisk() },
  );
  lab.defer(() => started.stop());
}

function assignments(slots, size, options = {}) {
  return {
    name: `${slots} × ${size} bytes of a job's parameters`,
    bytes: slots * size,
    async prepare(lab) {
      const job = await master(lab, "m1", { maps: slots, spec: "x".repeat(size), ...options });
      return () => Promise.all([worker(lab, "w", { slots }), job.result]);
    },
  };
}

function shuffle(slots, size) {
  return {
    name: `a shuffle of ${slots} × ${size} bytes`,
    bytes: slots * size,
    async prepare(lab) {
      const { result } = await master(lab, "m1", {
        partitions: slots + 1,
        tracker: { speculation: false },
      });
      await worker(lab, "w1", {}, size);
      await pause(lab.clock, 1_000);
      await worker(lab, "w2", { slots }, size);
      return () => result;
    },
  };
}

function failover(name, breakMaster) {
  return {
    name,
    withinMs: 7_000,
    async prepare(lab) {
      const { journal } = await master(lab, "m1");
      const { result } = await master(lab, "m2");
      await worker(lab, "w", { masters: ["m1", "m2"] });
      await pause(lab.clock, 2_500);
      breakMaster(lab, journal);
      return () => result;
    },
  };
}

slowLinkCases({
  transfers: [
    assignments(8, 900_000),
    assignments(1, 16_000_000, { deadAfterMs: 30_000 }),
    shuffle(1, 12_000_000),
    shuffle(16, 2_000_000),
  ],
  freezes: [
    failover("a worker", (lab) => lab.freeze("m1")),
    failover("a worker whose master cannot write its journal", (_, journal) => {
      journal.append = () => new Promise(() => {});
    }),
  ],
});

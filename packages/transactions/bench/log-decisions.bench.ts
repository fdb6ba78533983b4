import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { defineBench, measured } from "@quorate/bench";
import { type FileSystem, systemFileSystem } from "@quorate/runtime";
import { logDecisions } from "../src/index.ts";

const CLIENTS = 100;

/** Returns the number of fsyncs per decision. */
async function syncsPerDecision(count: number): Promise<{ value: number }> {
  let writes = 0;
  const fileSystem: FileSystem = {
    ...systemFileSystem,
    open: async (path, options) => {
      const file = await systemFileSystem.open(path, options);
      return {
        read: (into, position) => file.read(into, position),
        write: (bytes, position) => file.write(bytes, position),
        writeDurably: (bytes, position) => {
          writes++;
          return file.writeDurably(bytes, position);
        },
        sync: () => {
          writes++;
          return file.sync();
        },
        truncate: (size) => file.truncate(size),
        size: () => file.size(),
        close: () => file.close(),
      };
    },
  };
  const directory = await mkdtemp(join(tmpdir(), "quorate-decisions-"));
  const log = logDecisions(directory, { fileSystem });
  await log.start();
  writes = 0;
  let next = 0;
  const client = async (): Promise<void> => {
    while (next < count) await log.decide([`shop/${next++}`], "abort");
  };
  await Promise.all(Array.from({ length: CLIENTS }, client));
  const value = writes / count;
  await log.stop();
  await rm(directory, { recursive: true });
  return { value };
}

export default defineBench(async (options) => [
  await measured(options, {
    case: `decisions in a local log, ${CLIENTS} clients`,
    unit: "writes to the disk each",
    ours: () => syncsPerDecision(options.quick ? 1_000 : 20_000),
    goal: ({ ours }) => ({ goal: 0.2, met: ours < 0.2 }),
  }),
]);

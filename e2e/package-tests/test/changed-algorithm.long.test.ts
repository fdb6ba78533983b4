import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { encodeCommand, KvStateMachine, put } from "@quorate/kv";
import { createPaxosLog } from "@quorate/paxos/log";
import { createRaftNode, WalStorage } from "@quorate/raft";
import { createMemoryNetwork } from "@quorate/transport";
import { expect, it, onTestFinished } from "vitest";

const LOGS = { raft: createRaftNode, paxos: createPaxosLog };
const NAMES = Object.keys(LOGS);

async function run(algorithm, directory, use) {
  const transport = createMemoryNetwork().transport("n1");
  await transport.start();
  const options = { directory, voters: ["n1"], catchUpEntries: 0 };
  const log = LOGS[algorithm](options, { transport, machine: new KvStateMachine() });
  try {
    await log.start();
    return await use(log, (await log.read((store) => store.size)).value);
  } finally {
    await log.stop();
    await transport.stop();
  }
}

it("Paxos refuses the directory of a Raft node that has no entry yet", async () => {
  const directory = await mkdtemp(join(tmpdir(), "quorate-algorithm-"));
  onTestFinished(() => rm(directory, { recursive: true }));
  const storage = new WalStorage({ directory, nodeId: "n1", voters: ["n1"] });
  await storage.load();
  await storage.close();
  await expect(run("paxos", directory, () => {})).rejects.toThrow("created with raft");
  expect(await run("raft", directory, (_, size) => size)).toBe(0);
});

it.each(NAMES.flatMap((name) => [0, 1, 300].map((keys) => [name, keys])))(
  "another algorithm refuses a directory of %s with %i keys by name, and leaves it intact",
  async (own, keys) => {
    const directory = await mkdtemp(join(tmpdir(), "quorate-algorithm-"));
    onTestFinished(() => rm(directory, { recursive: true }));
    await run(own, directory, async (log) => {
      const commands = Array.from({ length: keys }, (_, at) => encodeCommand(put(`k${at}`, "v")));
      await Promise.all(commands.map((command) => log.propose(command)));
      if (keys > 1) await log.takeSnapshot();
    });
    for (const other of NAMES.filter((name) => name !== own)) {
      await expect(run(other, directory, () => {})).rejects.toMatchObject({
        code: "wrong-directory",
        message: expect.stringMatching(`created with ${own} .* by ${other}.* with ${own}$`),
      });
      expect(await run(own, directory, (_, size) => size)).toBe(keys);
    }
  },
);

import { paxosConsensus } from "@quorate/paxos/log";
import { raftConsensus } from "@quorate/raft";
import { renderMetrics } from "@quorate/runtime/metrics";
import { MemoryFileSystem } from "@quorate/runtime/testing";
import { createMemoryNetwork } from "@quorate/transport";
import { beforeAll, expect, it, onTestFinished } from "vitest";
import { type Keeper, startKeeper } from "../src/index.ts";
import { OPCODE, STATUS } from "../src/protocol/codes.ts";
import { launchKeeper } from "../src/start-keeper.ts";
import { create, RawClient, request } from "./raw-client.ts";
import { sendText, stallableDisk, startTestKeeper } from "./test-keeper.ts";

const disk = stallableDisk();
const { fileSystem } = disk;
const restore = "/backup";
/** Each takes a step of the restore. */
const NAMES = ["a", "b", "c", "d"];

beforeAll(async () => {
  await using keeper = await startKeeper({ directory: "/source", port: 0 }, { fileSystem });
  const client = await RawClient.open(keeper.port);
  for (const name of NAMES) await client.call(create(`/${name}`, "x".repeat(300_000)));
  await keeper.backup(restore);
});

async function namesOf({ port }: Keeper): Promise<readonly string[] | undefined> {
  const client = await RawClient.open(port);
  const { body } = await client.call(request(OPCODE.getChildren, "/", false));
  return body.names?.filter((name) => name !== "zookeeper");
}

it("serves no client and no backup during the restore, and continues it after a stop", async () => {
  const options = { directory: "/interrupted", port: 0, restore };
  const { keeper, ready } = await launchKeeper(options, { fileSystem });
  const outcome = ready.catch((error: unknown) => error);
  let resume = disk.stall();
  onTestFinished(() => resume());
  await expect(RawClient.open(keeper.port)).rejects.toThrow("closed");
  while (keeper.metrics().znodes === 4) {
    const finish = resume;
    resume = disk.stall();
    finish();
    await sendText(keeper, "ruok");
  }
  await expect(RawClient.open(keeper.port)).rejects.toThrow("closed");
  expect(await sendText(keeper, "srvr")).toContain("not currently serving");
  expect(keeper.health()).toEqual({ isAlive: true, isCaughtUp: false });
  await expect(keeper.backup("/early")).rejects.toMatchObject({ code: "unavailable" });
  const stopped = keeper.stop();
  resume();
  await stopped;
  expect(await outcome).toMatchObject({ code: "unavailable" });
  const unaware = await startTestKeeper({ directory: options.directory }, { fileSystem });
  await expect(RawClient.open(unaware.port)).rejects.toThrow("closed");
  expect(unaware.health().isCaughtUp).toBe(false);
  expect(unaware.explain()).toContainEqual(expect.stringContaining("restore"));
  expect(unaware.metrics()).toMatchObject({ isCaughtUp: 0, problems: unaware.explain().length });
  const text = await renderMetrics({ keeper: unaware });
  expect(text.match(/^quorate_node_\w*caught_up.*/gm)).toEqual([expect.stringMatching(/ 0$/)]);
  await unaware.stop();
  expect(await namesOf(await startTestKeeper(options, { fileSystem }))).toEqual(NAMES);
});

it("ignores the option at later starts, even if the znodes or the file are gone", async () => {
  const options = { directory: "/restarted", restore };
  const first = await startTestKeeper(options, { fileSystem });
  const client = await RawClient.open(first.port);
  for (const name of NAMES)
    expect((await client.call(request(OPCODE.delete, `/${name}`, -1))).status).toBe(STATUS.ok);
  await first.stop();
  for (const path of [restore, "/gone"]) {
    await using keeper = await startTestKeeper({ ...options, restore: path }, { fileSystem });
    expect(await namesOf(keeper)).toEqual([]);
  }
});

it("fails on an ensemble with other znodes, and leaves them", async () => {
  const options = { directory: "/used" };
  const first = await startTestKeeper(options, { fileSystem });
  await (await RawClient.open(first.port)).call(create("/own"));
  await first.stop();
  await expect(startTestKeeper({ ...options, restore }, { fileSystem })).rejects.toMatchObject({
    code: "not-empty",
  });
  expect(await namesOf(await startTestKeeper(options, { fileSystem }))).toEqual(["own"]);
});

it("fails if the file is missing", async () => {
  await expect(
    startTestKeeper({ restore }, { fileSystem: new MemoryFileSystem() }),
  ).rejects.toMatchObject({ code: "not-found" });
});

it.each([raftConsensus, paxosConsensus])(
  "$name: restores on all nodes at once",
  async (consensus) => {
    const network = createMemoryNetwork();
    const peers = ["a:1", "b:1", "c:1"];
    const start = (listen: string): Promise<Keeper> =>
      startTestKeeper(
        { directory: `/${consensus.name}-${listen[0]}`, listen, peers, consensus, restore },
        { fileSystem, createTransport: (address) => network.transport(address) },
      );
    const seen = await Promise.all(peers.map((listen) => start(listen).then(namesOf)));
    expect(seen).toEqual([NAMES, NAMES, NAMES]);
  },
);

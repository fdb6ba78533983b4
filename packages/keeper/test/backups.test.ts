import { FileSystemError } from "@quorate/runtime";
import { MemoryFileSystem } from "@quorate/runtime/testing";
import { expect, it } from "vitest";
import { backUpToDirectory } from "../src/backups.ts";
import { OPCODE, STATUS } from "../src/protocol/codes.ts";
import { generator, SESSIONS, Side } from "./comparison.ts";
import { authenticate, create, FLAG, RawClient, request } from "./raw-client.ts";
import type { Keeper } from "../src/index.ts";
import { backUp, fileSystem, newPath, start } from "./backed-up-keeper.ts";
import { startTestKeeper } from "./test-keeper.ts";

it("restores data, ACLs, Stats and sequence numbers, without sessions and ephemeral znodes", async () => {
  const source = await start();
  await source.client.call(authenticate("ada:secret"));
  await source.client.call(
    create("/private", null, 0, [{ permissions: 31, scheme: "auth", id: "" }]),
  );
  await source.client.call(create("/queue"));
  await source.client.call(create("/queue/", "", FLAG.sequential | FLAG.ephemeral));
  const read = request(OPCODE.getData, "/private", false);
  const { body } = await source.client.call(read);
  const file = await backUp(source.keeper);
  const later = await source.client.call(create("/later"));

  const target = await start();
  await target.keeper.restore(file);
  await target.client.closed;
  for (const { session } of [source.client, target.client])
    expect((await RawClient.open(target.keeper.port, session)).session.timeoutMs).toBe(0);
  const client = await RawClient.open(target.keeper.port);
  expect((await client.call(read)).status).toBe(STATUS.noAuth);
  await client.call(authenticate("ada:secret"));
  expect((await client.call(read)).body).toEqual(body);
  expect((await client.call(request(OPCODE.getChildren2, "/queue", false))).body).toMatchObject({
    names: [],
    stat: { cversion: 2 },
  });
  const next = await client.call(create("/queue/", "", FLAG.sequential));
  expect(next.body.path).toBe("/queue/0000000001");
  expect(next.body.stat?.czxid).toBeGreaterThan(later.zxid);
});

it.for(["a", "b", "c"])(
  "a restored keeper responds as the original does (seed %s)",
  async (seed) => {
    const startOne = (): Promise<Keeper> =>
      startTestKeeper({ directory: newPath(), containerIntervalMs: 2 ** 31 - 1 }, { fileSystem });
    const [original, restored] = [await startOne(), await startOne()];
    const scope = { hiddenZnodes: true, watches: true, mixedWatches: true, create2InMulti: true };
    const next = generator(seed, "/root", scope);
    const history = await Side.open(original.port, "/root");
    for (let at = 0; at < 200; at++) await history.run(next(at));
    await restored.restore(await backUp(original));
    const znodesOf = ({ log }: Keeper) => [...log.machine.state.tree.nodes];
    const lasting = znodesOf(original).filter(([, { owner }]) => owner <= 0);
    expect(new Map(znodesOf(restored))).toEqual(new Map(lasting));

    // A restore ends all sessions.
    for (let session = 0; session < SESSIONS; session++)
      await history.run({ session, kind: "close" });
    const [expected, actual] = [
      await Side.open(original.port, "/root"),
      await Side.open(restored.port, "/root"),
    ];
    for (let at = 0; at < 150; at++) {
      const step = next(at);
      expect(await actual.run(step), `step ${at}`).toEqual(await expected.run(step));
    }
  },
);

it("overwrites neither a file nor an ensemble with znodes", async () => {
  const { keeper, client } = await start();
  const file = await backUp(keeper);
  await client.call(create("/a"));
  await expect(keeper.backup(file)).rejects.toMatchObject({ code: "already-exists" });
  await expect(keeper.restore(file)).rejects.toMatchObject({ code: "not-empty" });
  await expect(keeper.restore(newPath())).rejects.toMatchObject({ code: "not-found" });
  expect((await client.call(request(OPCODE.exists, "/a", false))).status).toBe(STATUS.ok);
});

it.each(["write", "rename"])(
  "removes what a crash at a %s has left in the directory of backups",
  async (fatal) => {
    const disk = new MemoryFileSystem();
    const { keeper } = await start(newPath(), disk);
    let isDead = false;
    disk.onOperation = ({ operation, path }) => {
      if (!path.startsWith("/backups/")) return;
      isDead ||= operation === fatal && (fatal === "write" || !path.includes("partial"));
      if (isDead) throw new FileSystemError("io-error", path, "the process is dead");
    };
    await expect(backUpToDirectory(keeper, "/backups", disk, new Date(0))).rejects.toThrow("dead");
    expect(await disk.list("/backups")).toHaveLength(1);
    disk.onOperation = () => {};
    await backUpToDirectory(keeper, "/backups", disk, new Date(1));
    expect(await disk.list("/backups")).toEqual(["keeper-1970-01-01T00-00-00.001Z.backup"]);
  },
);

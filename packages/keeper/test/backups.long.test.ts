import { createFile } from "@quorate/runtime/internal";
import { systemFileSystem, systemRandom } from "@quorate/runtime";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { OPCODE } from "../src/protocol/codes.ts";
import { create, request } from "./raw-client.ts";
import { backUp, fileSystem, newPath, start } from "./backed-up-keeper.ts";

it("restores a file of several chunks, and accepts a client while a restart replays them", async () => {
  const root = await mkdtemp(join(tmpdir(), "quorate-keeper-"));
  onTestFinished(() => rm(root, { recursive: true, force: true }));
  const source = await start(join(root, "source"), systemFileSystem);
  const values = Array.from({ length: 12 }, (_, at) => `${at},`.repeat(100_000));
  await Promise.all(values.map((value, at) => source.client.call(create(`/${at}`, value))));
  await source.keeper.backup(join(root, "backup"));
  const { keeper } = await start(join(root, "target"), systemFileSystem);
  await keeper.restore(join(root, "backup"));
  await keeper.stop();
  const { client } = await start(join(root, "target"), systemFileSystem);
  const responses = await Promise.all(
    values.map((_, at) => client.call(request(OPCODE.getData, `/${at}`, false))),
  );
  expect(responses.map(({ body }, at) => body.data === values[at])).toEqual(values.map(() => true));
});

it("rejects a file that is truncated or altered at any byte, before it writes anything", async () => {
  const source = await start();
  await source.client.call(create("/a", "data"));
  const backup = await fileSystem.open(await backUp(source.keeper), { readOnly: true });
  const bytes = Buffer.alloc(await backup.size());
  await backup.read(bytes, 0);
  const { keeper } = await start();
  const { commitIndex } = keeper.metrics();
  for (let at = 0; at < bytes.length; at++) {
    const altered = Buffer.from(bytes);
    altered[at]! ^= 0x80;
    for (const damaged of [bytes.subarray(0, at), altered]) {
      const file = newPath();
      await createFile(fileSystem, file, [damaged], systemRandom);
      await expect(keeper.restore(file), `byte ${at}`).rejects.toMatchObject({ code: "corrupt" });
    }
  }
  expect(keeper.metrics().commitIndex).toBe(commitIndex);
});

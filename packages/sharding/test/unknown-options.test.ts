import { ALL_KEYS } from "@quorate/kv";
import { startLocalKv } from "@quorate/kv/local";
import { systemClock, systemRandom } from "@quorate/runtime";
import { afterAll, expect, it } from "vitest";
import { createShardAdmin, createShardedKv } from "../src/index.ts";

const TYPO = { typo: true };
const local = await startLocalKv();
const groups = { g1: await local.client() };
const admin = createShardAdmin({ groups });
const db = createShardedKv({ groups });
afterAll(() => local.stop());

it("takes a simulated node's environment as dependencies, like its stores' clients", () => {
  const environment = {
    name: "n1",
    clock: systemClock,
    random: systemRandom,
    transport: {},
    fileSystem: {},
  };
  expect(() => createShardAdmin({ groups }, environment)).not.toThrow();
  expect(() => createShardedKv({ groups }, environment)).not.toThrow();
});

it.each([
  ["createShardAdmin", () => createShardAdmin(TYPO)],
  ["createShardAdmin's dependencies", () => createShardAdmin({ groups }, TYPO)],
  ["createShardedKv", () => createShardedKv(TYPO)],
  ["createShardedKv's dependencies", () => createShardedKv({ groups }, TYPO)],
  ["admin.move", () => admin.move("k", TYPO)],
  ["admin.balance", () => admin.balance(TYPO)],
  ["admin.tidy", () => admin.tidy(TYPO)],
  ["db.scan", () => db.scan(ALL_KEYS, TYPO).next()],
])("%s throws for an unknown option, and lists the valid ones", async (_, call) => {
  await expect((async () => call())()).rejects.toMatchObject({
    code: "invalid-option",
    message: expect.stringMatching(
      /unknown option "[\w.]*typo"; (valid options: |it has no options)/,
    ),
  });
});

it.each([
  ["db.get", () => db.get("k", TYPO)],
  ["db.put", () => db.put("k", "v", TYPO)],
  ["db.delete", () => db.delete("k", TYPO)],
  ["db.transaction", () => db.transaction({ compares: [], success: [], failure: [] }, TYPO)],
])("%s throws for any option", async (_, call) => {
  await expect(call()).rejects.toThrow("takes no options; pass timeoutMs to createShardedKv");
});

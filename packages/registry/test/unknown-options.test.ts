import { startLocalKv } from "@quorate/kv/local";
import { afterAll, expect, it } from "vitest";
import { createRegistry } from "../src/index.ts";

const TYPO = { typo: true };
const INSTANCE = { service: "web", id: "a", host: "127.0.0.1", port: 80 };
const local = await startLocalKv();
const kv = await local.client();
const registry = createRegistry(kv);
const registration = await registry.register(INSTANCE);
afterAll(async () => {
  await registration.stop();
  await local.stop();
});

it.each([
  ["createRegistry", () => createRegistry(kv, TYPO)],
  ["createRegistry's dependencies", () => createRegistry(kv, {}, TYPO)],
  ["registry.register", () => registry.register(INSTANCE, TYPO)],
  ["an instance", () => registry.register({ ...INSTANCE, ...TYPO })],
  ["a check", () => registry.register(INSTANCE, { checks: { db: TYPO } })],
  ["registration.update", () => registration.update(TYPO)],
  ["registry.instances", () => registry.instances("web", TYPO)],
  ["registry.services", () => registry.services(TYPO)],
  ["registry.watch", () => registry.watch("web", TYPO)],
  ["protection", () => registry.watch("web", { protection: TYPO })],
  ["registry.endpoints", () => registry.endpoints("web", TYPO)],
])("%s throws for an unknown option, and lists the valid ones", async (_, call) => {
  await expect((async () => call())()).rejects.toMatchObject({
    code: "invalid-option",
    message: expect.stringMatching(
      /unknown option "[\w.]*typo"; (valid options: |it has no options)/,
    ),
  });
});

// The locks that a release's `held-locks.mjs` left held.
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { type CoordinationStore, createLocks } from "@quorate/distributed-lock";
import { expect } from "vitest";

/** Checks that the locks still exclude others, pass on in order, and get larger fencing tokens. */
export async function expectLocksToHold(
  store: CoordinationStore,
  directory: string,
): Promise<void> {
  const held = JSON.parse(await readFile(join(directory, "locks.json"), "utf8"));
  const contender = (name: string, role: string) => ({
    id: held[name].id,
    role,
    sessionId: held[name].sessionId,
    token: BigInt(held[name].token),
    metadata: `${name} in Köln`,
  });
  expect(await store.contenders("orders/7", 10)).toMatchObject([
    contender("ada", "exclusive"),
    contender("bob", "exclusive"),
  ]);
  expect(await store.contenders("menu", 10)).toMatchObject([
    contender("cyd", "shared"),
    contender("dan", "shared"),
  ]);

  await using locks = createLocks(store);
  const menu = locks.readWriteLock("menu");
  expect(await menu.write.tryAcquire()).toBeNull();
  expect(await menu.read.tryAcquire()).not.toBeNull();

  const mutex = locks.mutex("orders/7");
  for (const name of ["ada", "bob"]) {
    expect(await mutex.tryAcquire()).toBeNull();
    await store.closeSession(held[name].sessionId);
  }
  expect((await mutex.tryAcquire())?.token).toBeGreaterThan(BigInt(held.bob.token));
}

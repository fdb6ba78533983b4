import { rmSync } from "node:fs";
import { join } from "node:path";
import { freePort } from "@quorate/servers";
import { afterAll, beforeAll, expect, test } from "vitest";
import { bundleBoth, startProcess } from "./two-releases.ts";

const NAMES = ["a", "b", "c"];

let scratch;
beforeAll(async () => {
  scratch = await bundleBoth("upgrade-acceptors.mjs");
});
afterAll(() => rmSync(scratch, { recursive: true, force: true }));

async function createCluster() {
  const ports = {};
  for (const name of NAMES) ports[name] = await freePort();
  const running = new Map();
  const keys = new Map();
  const poll = (name, command, argument?) =>
    expect.poll(() => running.get(name).call(command, argument));

  async function start(nodeId, release, volume) {
    await running.get(nodeId)?.stop();
    const settings = { nodeId, ports, directory: join(scratch, volume, nodeId) };
    running.set(nodeId, await startProcess(join(scratch, `${release}.mjs`), settings));
  }

  /** Every node votes, writes a key, and reads all keys of the volume. */
  async function check(volume) {
    const written = keys.getOrInsert(volume, []);
    for (const name of NAMES) await poll(name, "isReady").toBe(true);
    for (const name of NAMES) {
      const key = `${volume}/${written.length}`;
      await poll(name, "write", key).toEqual(["committed", "written"]);
      written.push(key);
      for (const each of written) await poll(name, "read", each).toEqual([each, each]);
      await poll(name, "propose", volume).toBe(volume);
      await poll(name, "failures").toEqual([]);
    }
  }

  async function stop() {
    for (const child of running.values()) await child.stop();
  }

  return { start, check, stop, poll };
}

test("a register, a Synod and a leaderless store are upgraded node by node, and then refuse another cluster's directory", async () => {
  const { start, check, stop, poll } = await createCluster();
  for (const name of NAMES) await start(name, "new", "earlier");
  await check("earlier");
  await stop();

  for (const name of NAMES) await start(name, "old", "current");
  await check("current");
  for (const name of NAMES) {
    await start(name, "new", "current");
    await check("current");
  }

  await start("a", "new", "earlier");
  await poll("a", "failures").toEqual(Array(3).fill("wrong-directory"));
  for (const name of ["b", "c", "a"]) await start(name, "new", "current");
  await check("current");
  await poll("b", "read", "earlier/0").toEqual([undefined, undefined]);

  await start("b", "old", "current");
  await check("current");
});

test.each(NAMES)("nodes of both releases create a cluster, with %s as the old one", async (old) => {
  const { start, check } = await createCluster();
  for (const name of NAMES) await start(name, name === old ? "old" : "new", `mixed-${old}`);
  await check(`mixed-${old}`);
});

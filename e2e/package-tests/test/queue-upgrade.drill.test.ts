import { freePort } from "@quorate/servers";
import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { bundleBoth, startProcess } from "./two-releases.ts";

const NAMES = ["n1", "n2", "n3"];
const until = (check) => vi.waitFor(check, { timeout: 60_000, interval: 100 });

test("replicas stay equal in an upgrade from the previous release, then replace jobs", async () => {
  const scratch = await bundleBoth("queue-process.mjs");
  onTestFinished(() => rmSync(scratch, { recursive: true, force: true }));
  const events = join(scratch, "events");
  const peers = {};
  for (const name of NAMES) peers[name] = { host: "127.0.0.1", port: await freePort() };
  const start = (release, nodeId) =>
    startProcess(join(scratch, `${release}.mjs`), {
      nodeId,
      peers,
      events,
      directory: join(scratch, nodeId),
    });
  const nodes = await Promise.all(NAMES.map((name) => start("old", name)));
  const [old, current] = await Promise.all([start("old", "worker"), start("new", "app")]);
  await old.call("create");
  await old.call("work", { attempts: 1 });
  const reminder = { jobId: "reminder", value: { id: "first version" }, delayMs: 3_600_000 };
  expect(await old.call("publish", [reminder])).toBe(true);

  let delayed = 1;
  const useAndCompare = async (leader) => {
    await until(async () => {
      for (const node of nodes) await node.call("transferTo", leader);
      expect(await nodes[NAMES.indexOf(leader)].call("leads")).toBe(true);
    });
    const messages = [
      { ...reminder, jobId: `expired ${delayed}`, deduplicateForMs: 1 },
      { value: { id: "dead", fails: 1 }, jobId: `dead ${delayed++}` },
    ];
    expect(await current.call("publish", messages)).toBe(true);
    await until(async () => expect(await old.call("lag")).toBe(delayed));
    await nodes[NAMES.indexOf(leader)].call("prune");
    await until(async () => {
      const [first, ...others] = await Promise.all(nodes.map((node) => node.call("state")));
      expect(others).toEqual([first, first]);
    });
  };
  const replacement = { jobId: "reminder", value: { id: "second version" }, replace: true };
  for (const [index, name] of NAMES.entries()) {
    await useAndCompare(name);
    await nodes[index].stop();
    nodes[index] = await start("new", name);
    await useAndCompare(name);
  }
  expect(await current.call("publish", [replacement])).toBe(true);
  delayed--;
  await until(async () => expect(await old.call("lag")).toBe(delayed));
  expect(new Set(readFileSync(events, "utf8").match(/\w+ version/g))).toEqual(
    new Set(["second version"]),
  );
});

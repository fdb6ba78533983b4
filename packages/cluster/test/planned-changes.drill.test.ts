import { rm } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { stripVTControlCharacters } from "node:util";
import { expect, it } from "vitest";
import { healthLine } from "../src/gateway/commands/health-line.ts";
import { Inn, SOON } from "./inn.ts";

const DEPLOYMENTS = 10;
const PACE_MS = 100;

/** Repeats `step` until the returned function is called. */
function repeat(step: () => Promise<unknown>): () => Promise<void> {
  const stopping = new AbortController();
  const running = (async () => {
    while (!stopping.signal.aborted) await step().then(() => sleep(PACE_MS));
  })();
  running.catch(() => {}); // The returned function rejects.
  return () => (stopping.abort(), running);
}

it("a replaced machine, ten deployments and a backup under load raise only the machine's alert", async () => {
  const inn = Object.assign(await Inn.create(), { program: "orders-program.ts" });
  const json = async (path) => (await inn.fetch(path)).json();
  const line = async () => stripVTControlCharacters(healthLine(await json("/status"), []));
  await inn.start("n1", "n2", "n3", "counts", "cleaner", "d1", "d2", "g1");
  await expect.poll(line, SOON).toMatch(/^Healthy/);
  await expect.poll(() => inn.put("first"), SOON).toBe(200);

  let placed = 0;
  const acknowledged = [];
  const failed = [];
  const place = async () => {
    const id = String(placed++);
    ((await inn.put(id)) === 200 ? acknowledged : failed).push(id);
  };
  const callers = [repeat(place), repeat(place)];
  await inn.stop("n1", "SIGKILL");
  await expect.poll(line, SOON).toMatch(/^Degraded: n1 is down, but writes continue/);

  const views = new Set<string>();
  const stopWatching = repeat(async () => {
    views.add(await line()).add((await json("/dashboard")).health.headline);
    views.add(/^quorate_has_majority \d/m.exec(await (await inn.fetch("/metrics")).text())[0]);
  });
  await inn.listNodes(2, 3, 4);
  const replacement = inn.nodes("replace", "n1", "n4");
  await expect.poll(() => inn.output("g1"), SOON).toContain("alert: n1 is down");
  // Long enough for an alert about n4, whose absence began later than n1's.
  await expect.poll(line, SOON).toContain("n4 is replacing n1, and has yet to start");
  const waitedUntil = placed + 200;
  await expect.poll(() => placed, SOON).toBeGreaterThan(waitedUntil);
  await inn.start("n4");
  expect(await replacement).toContain("has 3 nodes");

  const firstOfDeployments = placed;
  for (let round = 0; round < DEPLOYMENTS; round++) {
    for (const name of ["desk", "counts"]) {
      expect(await inn.run("restart", name, ...inn.gateway)).toContain("restarted");
    }
  }
  const beforeBackup = [...acknowledged];
  expect(await inn.backup("create")).toContain("queue: everything");
  const firstAfterBackup = placed;
  await expect.poll(() => placed, SOON).toBeGreaterThan(firstAfterBackup + 10);
  await Promise.all([...callers, stopWatching].map((stop) => stop()));

  expect(inn.output("g1").match(/(?<="alert: )[^:"]+/g)).toEqual(["n1 is down"]);
  expect([...views]).toContainEqual(expect.stringMatching(/^Healthy: d1 is restarting/));
  expect([...views]).toContainEqual(expect.stringMatching(/^All is well: counts is restarting/));
  const untrue = /majority can|majority 0|accepted|n4 (is|are) down|out of|counts is down/;
  expect([...views].filter((view) => untrue.test(view))).toEqual([]);
  expect(failed.filter((id) => Number(id) >= firstOfDeployments)).toEqual([]);
  await expect.poll(() => inn.get(acknowledged.at(-1)), SOON).toMatchObject({ bills: 1 });
  for (const id of acknowledged.filter((each) => Number(each) >= firstOfDeployments)) {
    expect(await inn.get(id), id).toEqual({ isStored: true, hasReminder: true, bills: 1 });
  }

  await inn.stopAll();
  await rm(join(inn.directory, "data"), { recursive: true });
  await inn.up("restored", "--nodes", "1", "--restore", join(inn.directory, "backups"));
  for (let id = 0; id < placed; id++) {
    const isAcknowledged = beforeBackup.includes(String(id));
    if (isAcknowledged) await expect.poll(async () => (await inn.get(id)).bills, SOON).not.toBe(0);
    const { isStored, hasReminder } = await inn.get(id);
    // The key is written first, so a reminder without it would show two different instants.
    expect(isStored || !hasReminder, String(id)).toBe(true);
    if (isAcknowledged || id >= firstAfterBackup) {
      expect({ id, isStored, hasReminder }).toEqual({
        id,
        isStored: isAcknowledged,
        hasReminder: isAcknowledged,
      });
    }
  }
}, 1_200_000);

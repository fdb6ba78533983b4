import { fork } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { freePort } from "@quorate/servers";
import { expect, onTestFinished, test } from "vitest";

const HEAPS_MB = [128, 96, 64];
const MAILS_PER_CALL = 500;

async function start(directory: string, at: number, peers: string[], version: number) {
  const args = [join(directory, `${at}`), peers[at]!, peers.join(), `${version}`];
  const execArgv = [`--max-old-space-size=${HEAPS_MB[at]}`, "--no-warnings"];
  const child = fork(join(import.meta.dirname, "quota-program.mjs"), args, { execArgv });
  const exited = once(child, "exit");
  const kill = () => (child.kill("SIGKILL"), exited);
  onTestFinished(async () => void (await kill()));
  const reply = async () => {
    const [message] = await Promise.race([once(child, "message"), exited]);
    if (typeof message !== "object" || !message) throw new Error(`node ${at} has died`);
    return message;
  };
  await reply();
  return { kill, call: (name: string, count?: number) => (child.send([name, count]), reply()) };
}

test("nodes with different heaps fill their quota, restart, migrate, and recover by deleting", async () => {
  const directory = mkdtempSync(join(tmpdir(), "quorate-quota-"));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  const peers = await Promise.all(HEAPS_MB.map(async () => `127.0.0.1:${await freePort()}`));
  const nodes = await Promise.all(peers.map((_, at) => start(directory, at, peers, 1)));
  const reports = () => Promise.all(nodes.map(async ({ call }) => (await call("report")).value));
  const quotas = async () => (await reports()).map(({ quotaBytes }) => quotaBytes / 2 ** 20);
  await expect.poll(async () => Math.max(...(await quotas()))).toBeLessThanOrEqual(10);

  let count = 0;
  let outcome;
  while (!(outcome = await nodes[0]!.call("record", MAILS_PER_CALL)).code) count += MAILS_PER_CALL;
  expect(outcome.code).toBe("no-space");
  const full = await reports();
  for (const report of full) {
    expect(report).toMatchObject({ count, stateBytes: full[0].stateBytes });
    expect(report.problems.join()).toContain(`which is that of the member ${peers[2]}`);
  }

  for (const at of [2, 1, 0]) {
    await nodes[at]!.kill();
    nodes[at] = await start(directory, at, peers, 2);
  }
  const sizes = async () => (await reports()).map((report) => report?.stateBytes);
  await expect.poll(sizes).toEqual(full.map(({ stateBytes }) => stateBytes));
  await expect.poll(async () => Math.max(...(await quotas()))).toBeLessThanOrEqual(10);
  expect(await nodes[1]!.call("record", MAILS_PER_CALL)).toEqual({ code: "no-space" });

  expect(await nodes[2]!.call("drop", count / 2)).toEqual({});
  expect(await nodes[1]!.call("record", MAILS_PER_CALL)).toEqual({});
  for (const report of await reports()) {
    expect(report.count).toBe(count / 2 + MAILS_PER_CALL);
    expect(report.problems.join()).not.toContain("quota");
  }
}, 180_000);

import { freePort, ServerProcess } from "@quorate/servers";
import { execFile } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, it, onTestFinished } from "vitest";
import { connectMessageQueue } from "../src/index.ts";
import { until, upTo, valuesOf } from "./fixtures.ts";

const COMMAND = join(import.meta.dirname, "../bin/quorate-queue.js");
const freeAddress = async () => `127.0.0.1:${await freePort()}`;

function machine() {
  const root = mkdtempSync(join(tmpdir(), "quorate queue-"));
  onTestFinished(() => rmSync(root, { recursive: true, force: true }));
  const serve = async (data: string, ...flags: string[]) => {
    const command = [process.execPath, COMMAND, "serve", "--port", "0", "--data", data, ...flags];
    const server = new ServerProcess(command, root, { says: "Kafka's clients connect" });
    onTestFinished(() => server.kill());
    await server.start();
    return server;
  };
  const run = async (nodes: string, ...args: string[]) => {
    const argv = [COMMAND, "--nodes", nodes, ...args];
    return (await promisify(execFile)(process.execPath, argv, { cwd: root })).stdout;
  };
  const wipe = (data: string) => rmSync(join(root, data), { recursive: true });
  return { serve, run, wipe };
}

it("three processes with one configuration survive wiped volumes, grow, shrink and are restored", async () => {
  const { serve, run, wipe } = machine();
  const peers = await Promise.all(upTo(3).map(freeAddress));
  const probes = await Promise.all(upTo(3).map(freeAddress));
  const servers = await Promise.all(
    peers.map((listen, at) =>
      serve(`n${at}`, "--listen", listen, "--peers", peers.join(), "--probes", probes[at]),
    ),
  );
  await using queue = connectMessageQueue({ nodes: [peers[0]] });
  await queue.createTopic("t");
  for (const [at, server] of servers.entries()) {
    await server.kill();
    wipe(`n${at}`);
    expect(await queue.topic("t").publish({ value: at })).toMatchObject({ kind: "committed" });
    await server.start();
    await until(async () => expect((await fetch(`http://${probes[at]}/caught-up`)).ok).toBe(true));
  }
  const metrics = await fetch(`http://${probes[2]}/metrics`);
  expect(await metrics.text()).toContain('quorate{metric="voters"} 3\n');

  const added = await freeAddress();
  await serve("added", "--listen", added, "--join", peers[1]);
  await run(added, "nodes", "remove", peers[0]);
  const listed = JSON.parse(await run(added, "nodes", "--json")).map(({ address }) => address);
  expect(new Set(listed)).toEqual(new Set([peers[1], peers[2], added]));
  expect(await valuesOf(queue.topic("t").read())).toEqual([0, 1, 2]);

  await run(added, "backup", "queue.backup");
  const fresh = await freeAddress();
  await serve("fresh", "--listen", fresh);
  expect(await run(fresh, "restore", "queue.backup")).toContain("messages: 3");
  expect(await run(fresh, "consume", "t")).toBe("0\n1\n2\n");
});

it("a named node that lost its disk names a remedy that works", async () => {
  const { serve, run, wipe } = machine();
  const names = ["n1", "n2", "n3"];
  const nodes = (await Promise.all(names.map(async (n) => `${n}=${await freeAddress()}`))).join();
  const servers = await Promise.all(names.map((n) => serve(n, "--nodes", nodes, "--name", n)));
  await run(nodes, "topics", "create", "t");
  await servers[0].kill();
  wipe("n1");
  await expect(run(nodes, "serve", "--port", "0", "--data", "n1", "--name", "n1")).rejects.toThrow(
    "quorate-queue backup FILE",
  );
  await run(nodes, "backup", "queue.backup");
  const fresh = await freeAddress();
  await serve("fresh", "--listen", fresh, "--peers", fresh);
  await run(fresh, "restore", "queue.backup");
  expect(JSON.parse(await run(fresh, "topics", "--json"))).toMatchObject([{ name: "t" }]);
});

import { readdir } from "node:fs/promises";
import { flagsFor } from "@quorate/test-kit/operator";
import { beforeAll, describe, expect, it, vi } from "vitest";
import { hideOutageWarnings, isAlive } from "./child.ts";
import { commandInDirectory } from "./command-in-directory.ts";
import { place, statusOf } from "./gateway-calls.ts";

const TIMEOUT_MS = 600_000;
/** Turns off the processes that these tests do not need. */
const SMALL = ["--no-live", "--services", "1", "--dispatchers", "0"];

describe("a cluster that is restarted on its data directory", { timeout: TIMEOUT_MS }, () => {
  const quorate = commandInDirectory("--no-workload");
  beforeAll(hideOutageWarnings);

  it("retains its orders and configuration, and Ctrl-C leaves no process behind", async () => {
    const first = quorate.up();
    const url = await first.url();
    const order = await place(url);
    const at = flagsFor(url);
    await quorate.run("config", "set", "features.acceptOrders", "false", ...at);
    const { nodes, services } = await statusOf(url);
    const pids = [...nodes, ...services].map(({ pid }) => pid!);
    expect(pids.map(isAlive)).toEqual(Array(6).fill(true));
    const directories = await readdir(quorate.path("n2"));
    expect(directories.toSorted()).toEqual([".quorate-lock", "carts", "config", "files", "raft"]);
    expect(await first.interrupt()).toBe(0);
    expect(first.stderr).toBe("");
    expect(pids.map(isAlive)).toEqual(Array(6).fill(false));

    const second = quorate.up("--nodes", "3", ...SMALL);
    const urlNow = await second.url();
    expect(await (await fetch(`${urlNow}/orders/${order.id}`)).json()).toEqual(order);
    const got = await quorate.run("config", "get", ...flagsFor(urlNow), "--json");
    expect(JSON.parse(got.stdout)).toMatchObject({
      revision: 2,
      features: { acceptOrders: false },
      shards: { "shard-1": ["n1", "n2", "n3"] },
    });
    expect(await second.interrupt()).toBe(0);
  });

  it("after SIGKILL of the supervisor, nodes and services exit and release their locks", async () => {
    const first = quorate.up();
    const url = await first.url();
    const order = await place(url);
    const { nodes, services } = await statusOf(url);
    first.process.kill("SIGKILL");
    await first.ended();
    const left = (): number => [...nodes, ...services].filter(({ pid }) => isAlive(pid!)).length;
    await vi.waitFor(() => expect(left()).toBe(0), { timeout: 120_000 });

    const urlNow = await quorate.up(...SMALL).url();
    expect(await (await fetch(`${urlNow}/orders/${order.id}`)).json()).toEqual(order);
    // It was started without live counts, and reports that.
    const { stderr, process } = await quorate.run("live", ...flagsFor(urlNow));
    const why = "quorate: live counts are disabled: the cluster runs with --no-live\n";
    expect([process.exitCode, stderr]).toEqual([2, why]);
  });
});

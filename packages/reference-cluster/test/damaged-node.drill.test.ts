import { flagsFor } from "@quorate/test-kit/operator";
import { describe, expect, it, vi } from "vitest";
import type { Child } from "@quorate/test-kit/built-command";
import { commandInDirectory } from "./command-in-directory.ts";
import { flipBit } from "./flip-bit.ts";
import { place, statusOf } from "./gateway-calls.ts";

const TIMEOUT_MS = 120_000;
const SMALL = ["--no-workload", "--no-live", "--services", "1", "--dispatchers", "0"];
const SOON = { timeout: 60_000, interval: 100 };
const SEGMENT = "0000000000000001.wal";
/** With Raft, the shards share one log. */
const LOGS = ["shard-1", "shard-2", "shard-3", "coordination"];

describe("a flipped bit in a log", { timeout: TIMEOUT_MS }, () => {
  const quorate = commandInDirectory(...SMALL);

  it("in one of three nodes: the others serve, and the report names the node, shard and file", async () => {
    const first = quorate.up();
    const order = await place(await first.url());
    expect(await first.interrupt()).toBe(0);
    const file = quorate.path("n1", "raft", "log", SEGMENT);
    await flipBit(file, 100);

    const second = quorate.up();
    const url = await second.url();
    expect(await (await fetch(`${url}/orders/${order.id}`)).json()).toEqual(order);
    await place(url);
    expect((await statusOf(url)).nodes).toMatchObject([
      { id: "n1", state: "down", restarts: 0, damages: LOGS.map((part) => ({ part, file })) },
      { id: "n2", state: "up" },
      { id: "n3", state: "up" },
    ]);
    expect(second.stderr).toContain(
      `n1 cannot vote or serve requests: ${LOGS.join(", ")} are damaged in ${file}`,
    );
    const { stdout } = await quorate.run("status", ...flagsFor(url));
    expect(stdout).toMatch(/n1 .*│ down [^]*\nn1: .*quorate nodes repair n1\n/);
    expect(await second.interrupt()).toBe(0);
  });

  it.each(["raft", "paxos"])(
    "is repaired from the other nodes with %s, after which the node votes and has all orders",
    async (consensus) => {
      const first = quorate.up("--consensus", consensus);
      const url = await first.url();
      for (let placed = 0; placed < 20; placed++) await place(url);
      expect(await first.interrupt()).toBe(0);
      const directories = consensus === "raft" ? ["raft"] : ["shard-1", "coordination"];
      const logs = [...directories.map((directory) => `${directory}/log`), "config"];
      for (const log of logs) await flipBit(quorate.path("n1", log, SEGMENT), 100);

      const second = quorate.up();
      const urlNow = await second.url();
      const repair = (node: string): Promise<Child> =>
        quorate.run("nodes", "repair", node, ...flagsFor(urlNow));
      expect((await repair("n2")).stderr).toContain("n2 is not damaged");
      const { process, stderr, stdout } = await repair("n1");
      expect([process.exitCode, stderr]).toEqual([0, ""]);
      for (const directory of [...directories, "config"]) {
        expect(stdout).toContain(quorate.path("n1", `${directory}.damaged-1`));
      }
      expect((await repair("n1")).stderr).toContain("n1 is not damaged, and votes everywhere");

      // With another node down, every write and every election needs n1.
      const { nodes } = await statusOf(urlNow);
      globalThis.process.kill(nodes[2]!.pid!, "SIGSTOP");
      try {
        await vi.waitFor(async () => {
          const status = await statusOf(urlNow);
          const [n1, n2] = status.nodes.map(({ report }) => report?.shards);
          expect(n1?.map(({ state }) => state)).toEqual(n2?.map(({ state }) => state));
          await place(urlNow);
        }, SOON);
        const set = ["config", "set", "features.acceptOrders", "false", ...flagsFor(urlNow)];
        expect((await quorate.run(...set)).stderr).toBe("");
      } finally {
        globalThis.process.kill(nodes[2]!.pid!, "SIGCONT");
      }
      expect(await second.interrupt()).toBe(0);
    },
  );

  it.each(["raft", "paxos"])(
    "in a running node: is detected at the next start and repaired by the suggested command, with %s",
    async (consensus) => {
      let cluster = quorate.up("--consensus", consensus);
      let url = await cluster.url();
      for (let placed = 0; placed < 20; placed++) await place(url);
      const directory = consensus === "raft" ? "raft" : "shard-1";
      await flipBit(quorate.path("n1", directory, "log", SEGMENT), 100);
      process.kill((await statusOf(url)).nodes[0]!.pid!, "SIGKILL");
      await vi.waitFor(async () => {
        expect((await statusOf(url)).nodes[0]!.damages?.[0]).toMatchObject({ part: "shard-1" });
      }, SOON);
      // Some shards may have lost their leader with it.
      const repair = (): Promise<Child> =>
        vi.waitFor(async () => {
          const child = await quorate.run("nodes", "repair", "n1", ...flagsFor(url));
          expect(child.stderr).not.toContain("try again");
          return child;
        }, SOON);
      let repaired = await repair();
      if (repaired.stderr.includes("end the cluster, start it again, and then repair n1")) {
        expect(await cluster.interrupt()).toBe(0);
        cluster = quorate.up();
        url = await cluster.url();
        repaired = await repair();
      }
      expect([repaired.process.exitCode, repaired.stderr]).toEqual([0, ""]);
      expect(await cluster.interrupt()).toBe(0);
    },
  );

  it("in two of three nodes: nothing starts, and both are named", async () => {
    const first = quorate.up();
    await first.url();
    expect(await first.interrupt()).toBe(0);
    const files = [
      quorate.path("n1", "config", SEGMENT),
      quorate.path("n3", "raft", "log", SEGMENT),
    ];
    for (const file of files) await flipBit(file, 100);
    const second = quorate.up();
    expect(await second.ended()).toBe(2);
    expect(second.stderr).toContain("no majority of the nodes can start");
    for (const file of files) expect(second.stderr).toContain(file);
  });
});

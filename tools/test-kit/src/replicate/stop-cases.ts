import type { Consensus } from "@quorate/replication/member";
import { pause } from "@quorate/runtime";
import { describe, expect, onTestFinished, test } from "vitest";
import { A, createLab, type Node, soupOf } from "./lab.ts";

const READS: Record<string, (node: Node) => Promise<unknown>> = {
  read: (node) => node.read(soupOf),
  "a query": (node) => node.queries.soup(),
  "timers.list": (node) => node.timers.list(),
  ready: (node) => node.ready(),
  backup: (node) => node.backup("/backup"),
};

export function stopCases(consensus: Consensus): void {
  const options = { queries: { soup: soupOf } };

  describe.each(["leader", "follower"])("stop() of a %s", (role) => {
    async function start() {
      const lab = createLab(consensus, options);
      const nodes = await lab.startAll();
      const node = nodes.find((one) => one.status().isLeader === (role === "leader"))!;
      // A backup's file takes longer than the rest of a stop.
      const disk = lab.disks.get(node.address)!;
      const open = disk.open.bind(disk);
      disk.open = async (path, ...rest) => {
        if (path.includes("backup")) await pause(lab.clock, 500);
        return open(path, ...rest);
      };
      return { ...lab, nodes, node };
    }

    test.each(Object.entries(READS))("finishes %s, and rejects a later one", async (_, read) => {
      const { node, done, clock } = await start();
      const startMs = clock.now();
      expect(await done(Promise.allSettled([read(node), node.stop(), read(node)]))).toMatchObject([
        { status: "fulfilled" },
        { status: "fulfilled" },
        { reason: { code: "stopped" } },
      ]);
      expect(clock.now() - startMs).toBeLessThan(2_000);
    });

    test.each(Object.entries(READS))("resolves after %s, even if others fail", async (_, read) => {
      const { node, done } = await start();
      const aborted = new AbortController();
      const failing = Promise.allSettled([
        node.read(soupOf, { signal: aborted.signal }),
        node.read(() => aborted.signal.throwIfAborted()),
      ]);
      const ended: string[] = [];
      const calls = [
        read(node).then(() => ended.push("call")),
        node.stop().then(() => ended.push("stop")),
      ];
      aborted.abort();
      await done(Promise.all(calls));
      expect(ended).toEqual(["call", "stop"]);
      expect(await failing).toMatchObject([{ status: "rejected" }, { status: "rejected" }]);
    });

    test("names its limit in the errors of the calls that it cuts", async () => {
      const { node, done, clock, isolate } = await start();
      isolate(node.address);
      const startMs = clock.now();
      const calls = [node.actions.buy(1), ...Object.values(READS).map((read) => read(node))];
      const errors = Promise.all(calls.map((call) => call.catch((error) => error.message)));
      await done(node.stop());
      expect(clock.now() - startMs).toBeLessThan(3_000);
      const message = expect.stringContaining("stop() waits at most 2000 ms for pending calls");
      expect(await done(errors)).toEqual(calls.map(() => message));
    });

    test("finishes a restore", async () => {
      const { node, nodes, done } = await start();
      await done(node.backup("/backup"));
      await done(Promise.all([node.restore("/backup"), node.stop()]));
      expect(await done(nodes.find((one) => one !== node)!.read(soupOf))).toBe(10);
    });

    test("finishes a repair", async () => {
      const { node, done } = await start();
      expect(await done(Promise.all([node.repair(), node.stop()]))).toEqual([undefined, undefined]);
    });

    test("finishes the removal of another node", async () => {
      const { node, nodes, done } = await start();
      const other = nodes.find((one) => one !== node && !one.status().isLeader)!;
      const outcomes = Promise.all([node.remove(other.address), node.stop()]);
      expect(await done(outcomes)).toEqual([undefined, undefined]);
    });
  });

  test.each(Object.entries(READS).filter(([name]) => name !== "backup"))(
    "stop() does not wait for %s on a node that has never been ready",
    async (_, read) => {
      const { start, done, clock } = createLab(consensus, options);
      const node = await start(A);
      const startMs = clock.now();
      const [outcome] = await done(Promise.allSettled([read(node), node.stop()]));
      expect(outcome).toMatchObject({ reason: { code: "stopped" } });
      expect(clock.now() - startMs).toBeLessThan(2_000);
    },
  );

  test("leave() does not wait for reads that keep arriving", async () => {
    const { startAll, done, clock } = createLab(consensus);
    const node = (await startAll()).find((one) => !one.status().isLeader)!;
    const keepReading = async (): Promise<never> => {
      for (;;) await node.read(soupOf);
    };
    const readers = Promise.allSettled([keepReading(), clock.advance(2).then(keepReading)]);
    await done(node.ready());
    const startMs = clock.now();
    await done(node.leave());
    expect(clock.now() - startMs).toBeLessThan(2_000);
    await done(readers);
  });

  test("leave() reports no error, however long the node takes to store that it has left", async () => {
    const { startAll, done, clock, disks } = createLab(consensus);
    const node = (await startAll()).find((one) => !one.status().isLeader)!;
    const errors: Error[] = [];
    node.onError((error) => errors.push(error));
    const disk = disks.get(node.address)!;
    const open = disk.open.bind(disk);
    disk.open = async (path, ...rest) => {
      if (path.includes("member")) await pause(clock, 5_000, []);
      return open(path, ...rest);
    };
    await done(node.leave());
    expect(errors).toEqual([]);
  });

  test("a failed remove() that nobody awaits is an unhandled rejection", async () => {
    const [node] = await createLab(consensus).startAll();
    const reason = await new Promise((resolve) => {
      process.on("unhandledRejection", resolve);
      onTestFinished(() => void process.off("unhandledRejection", resolve));
      void node.remove("b:0x");
    });
    expect(reason).toMatchObject({ code: "invalid-option" });
  });
}

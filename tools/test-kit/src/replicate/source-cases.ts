import type { Consensus } from "@quorate/replication/member";
import { pause } from "@quorate/runtime";
import { expect, test } from "vitest";
import { A, B, C, createLab, soupOf } from "./lab.ts";

/**
 * Starts three nodes. Each proposal first waits for `delayMs`, and is rejected if `isCutOff`. The
 * nodes in `stalled` can begin a transfer, but not send its parts.
 */
async function startCluster(consensus: Consensus) {
  const faults = new Map<string, { delayMs: number; isCutOff?: true }>();
  const stalled = new Set<string>();
  const copies: string[] = [];
  const createNode: Consensus["createNode"] = (options, dependencies) => {
    const node = consensus.createNode(options, dependencies);
    const propose = node.propose.bind(node);
    node.propose = async (command, ...rest) => {
      // A leader still serves the proposals that others have forwarded to it.
      if (!rest[0]?.forward) return propose(command, ...rest);
      const { nodeId } = node.status();
      const fault = faults.get(nodeId);
      if (fault) await pause(lab.clock, fault.delayMs);
      if (fault?.isCutOff) return { kind: "rejected", reason: "not-leader" };
      if (stalled.has(nodeId) && Buffer.from(command).includes("frame")) {
        return { kind: "rejected", reason: "not-leader" };
      }
      if (Buffer.from(command).includes("install")) copies.push(nodeId);
      return propose(command, ...rest);
    };
    return node;
  };
  const lab = createLab({ ...consensus, createNode }, { confirmResults: "always" });
  const start = (address: string) =>
    lab.start(address, {
      actions: { run: (state: any, odd: string) => (state.soup += odd === address ? 2 : 1) },
    });
  const nodes = [await start(A), await start(B), await start(C)];
  await lab.done(Promise.all(nodes.map((node) => node.ready())));
  copies.length = 0;
  const odd = nodes.find((node) => !node.status().isLeader)!;
  // The first checkpoint must come from another node.
  faults.set(odd.address, { delayMs: 0, isCutOff: true });
  const sources = nodes.filter((node) => node !== odd);
  return { ...lab, faults, stalled, copies, odd, sources };
}

export function sourceCases(consensus: Consensus): void {
  test.each([
    [0, 0],
    [0, 300],
    [0, 30_000],
    [1, 300],
  ])(
    "a replica is repaired although source %i responds and its proposals fail after %i ms",
    async (at, delayMs) => {
      const { faults, copies, odd, sources, done, clock } = await startCluster(consensus);
      const healthy = sources[1 - at]!;
      faults.set(sources[at]!.address, { delayMs, isCutOff: true });
      await done(healthy.actions.run(odd.address));
      await clock.advance(2_000);
      expect(copies).toEqual([healthy.address]);
      expect(odd.readLocal(soupOf)).toBe(11);
    },
  );

  test("a replica does not turn to another source during the rest after a repair", async () => {
    const { faults, copies, odd, sources, done, clock } = await startCluster(consensus);
    for (const { address } of sources) faults.set(address, { delayMs: 500 });
    for (let call = 0; call < 2; call++) {
      await done(sources[0]!.actions.run(odd.address));
      await clock.advance(100);
      await done(odd.ready({ timeoutMs: 20_000 }));
    }
    expect(copies).toEqual([sources[0]!.address, sources[0]!.address]);
  });

  test("the only source repairs a replica soon after an outage that broke off a repair", async () => {
    const { faults, copies, odd, sources, done, clock, kill } = await startCluster(consensus);
    const source = sources.find((node) => node.status().isLeader)!;
    await kill(sources.find((node) => node !== source)!.address);
    await done(source.actions.run(odd.address));
    faults.set(source.address, { delayMs: 30_000, isCutOff: true });
    await clock.advance(20_000);
    expect(odd.status().isReady).toBe(false);
    faults.delete(source.address);
    await done(odd.ready({ timeoutMs: 30_000 }));
    expect(copies).toEqual([source.address]);
    expect(odd.readLocal(soupOf)).toBe(11);
  });

  test("repairs that keep failing leave most of the time to actions", async () => {
    const { stalled, copies, odd, sources, done, clock, kill } = await startCluster(consensus);
    const source = sources.find((node) => node.status().isLeader)!;
    await kill(sources.find((node) => node !== source)!.address);
    stalled.add(source.address);
    await done(source.actions.run(odd.address));
    await clock.advance(60_000);
    let suspendedSeconds = 0;
    for (let second = 0; second < 100; second++) {
      await clock.advance(1_000);
      if (source.explain().join().includes("actions are suspended")) suspendedSeconds++;
    }
    expect(copies).toEqual([]);
    expect(suspendedSeconds).toBeGreaterThan(0);
    expect(suspendedSeconds).toBeLessThan(30);
  });
}

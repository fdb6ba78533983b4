import { seededRandom } from "@quorate/runtime";
import { MemoryFileSystem, VirtualClock } from "@quorate/runtime/testing";
import { createMemoryNetwork } from "@quorate/transport";
import { onTestFinished } from "vitest";
import { connectKv, startKvNode } from "../src/index.ts";

const quotaBytes = 100_000;
export const LARGE = "x".repeat(2_000);
const peers = ["a:1", "b:1", "c:1"];

export async function startCluster(options, optionsOf = () => ({})) {
  const clock = new VirtualClock();
  const random = seededRandom("history");
  const network = createMemoryNetwork({ latencyMs: { min: 1, max: 5 } }, { clock, random });
  const createTransport = (address = "client") => network.transport(address);
  const shared = { clock, random, fileSystem: new MemoryFileSystem(), createTransport };
  const start = (listen, at, own, engine?) =>
    startKvNode(
      { directory: `/${at}`, listen, peers, quotaBytes, ...options, ...own },
      { ...shared, engine },
    );
  const nodes = await clock.until(
    Promise.all(peers.map((listen, at) => start(listen, at, optionsOf(at)))),
  );
  await clock.until(nodes[0].log.read(() => {}));
  const kv = await clock.until(connectKv(peers, { clock, random, createTransport }));
  onTestFinished(async () => {
    for (const each of [kv, ...nodes]) await clock.until(each.stop());
  });
  return {
    nodes,
    kv,
    clock,
    /** Returns the distinct outcomes. */
    put: async (count, keyOf, value) => {
      const outcomes = new Set();
      for (let at = 0; at < count; at++) {
        const { kind, reason } = await clock.until(kv.put(keyOf(at), value));
        outcomes.add(reason ?? kind);
      }
      await clock.advance(1_000);
      return [...outcomes];
    },
    restartAll: async (changed, createEngine = () => undefined) => {
      for (const node of nodes) await clock.until(node.stop());
      nodes.splice(
        0,
        3,
        ...(await clock.until(
          Promise.all(peers.map((listen, at) => start(listen, at, changed, createEngine()))),
        )),
      );
    },
  };
}

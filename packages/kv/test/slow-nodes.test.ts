import { Readable } from "node:stream";
import { pause, seededRandom } from "@quorate/runtime";
import { SlowLink } from "@quorate/servers/slow-link";
import { createTcpTransport } from "@quorate/transport/tcp";
import { describe, expect, it, onTestFinished } from "vitest";
import { createKvClient, serveKv } from "../src/index.ts";
import { TestCluster } from "./test-cluster.ts";

/** One node behind a slow link. */
async function linked(bytesPerSecond) {
  const cluster = new TestCluster();
  const { clock } = cluster;
  const common = { clusterId: "test", flushTimeoutMs: 0, drainTimeoutMs: 0 };
  const node = createTcpTransport({ ...common, nodeId: "a", listen: { port: 0 } }, { clock });
  const transport = createTcpTransport({ ...common, nodeId: "client" }, { clock });
  const link = new SlowLink(clock, bytesPerSecond);
  const log = cluster.log("a");
  serveKv(log, node, {}, { clock });
  await Promise.all([node.start(), transport.start()]);
  transport.addPeer("a", await link.open(node.address.port));
  const options = { nodes: ["a"], timeoutMs: 60_000, watchProgressMs: 500 };
  const client = createKvClient(options, { transport, clock, random: seededRandom(1) });
  onTestFinished(async () => {
    await link.until(client.stop());
    await Promise.all([transport.stop(), node.stop()]);
    link[Symbol.dispose]();
  });
  await link.until(client.put("first", ""));
  return { clock, link, log, client, transport };
}

it.each([undefined, new Error("disk full")])(
  "an export is released if its consumer closes before the first chunk (%s)",
  async (error) => {
    const { link, client, transport } = await linked(1e9);
    const source = Readable.from(await link.until(client.exportFrom(0))).on("error", () => {});
    await new Promise((resolve) => source.destroy(error).on("close", resolve));
    expect(transport.metrics().peers.a.openStreams).toBe(0);
  },
);

describe.each([100_000, 1_000_000])("at %i bytes per second", (rate) => {
  const value = new Uint8Array(1_400_000);

  it.each([
    ["a read", async (client) => (await client.get("k")).value.length],
    [
      "a watch",
      async (client) => {
        for await (const { events } of client.watch("k", { startRevision: 1 })) {
          return events[0].kv.value.length;
        }
      },
    ],
    [
      "a backup",
      async (client) => {
        let bytes = 0;
        for await (const chunk of await client.exportFrom(0)) bytes += chunk.length;
        return bytes;
      },
    ],
  ])("a large value crosses the link once for a write, and once for %s", async (_, fetch) => {
    const { link, client } = await linked(rate);
    expect((await link.until(client.put("k", value))).kind).toBe("committed");
    expect(await link.until(fetch(client))).toBeGreaterThanOrEqual(value.length);
    expect(link.bytesCarried / value.length).toBeCloseTo(2, 1);
  });
});

it.each([
  [2_000, 1_000],
  [200, 10_000],
])(
  "a cache of %i × %i bytes loads on a slow link, while other reads succeed",
  async (keys, size) => {
    const { link, client } = await linked(1e9);
    for (let from = 0; from < keys; from += 200) {
      const put = (_, at) => client.put(`c/${from + at}`, new Uint8Array(size));
      await link.until(Promise.all(Array.from({ length: 200 }, put)));
    }
    link.bytesPerSecond = 125_000;
    const loading = client.cache("c/", { timeoutMs: 5_000 });
    const read = () => client.get("absent", { timeoutMs: 1_600 });
    while (!(await link.until(Promise.race([loading, read()]))));
    expect((await loading).size).toBe(keys);
  },
);

describe.each([1_500, 8_000])("a read that takes %i ms", (workMs) => {
  it("succeeds although the node is silent meanwhile", async () => {
    const { clock, link, log, client } = await linked(1e6);
    const read = log.read.bind(log);
    log.read = (...args) => {
      link.bytesPerSecond = 0;
      clock.setTimer(workMs, () => (link.bytesPerSecond = 1e6));
      return read(...args);
    };
    expect(await link.until(client.get("first"))).toMatchObject({ version: 1 });
  });
});

describe.each([1_500, 15_000])("a commit that takes %i ms", (workMs) => {
  it("is given enough time", async () => {
    const { clock, link, log, client } = await linked(1e6);
    const propose = log.propose.bind(log);
    log.propose = async (command, options) => {
      await pause(clock, Math.min(workMs, options.timeoutMs));
      if (options.timeoutMs < workMs) return { kind: "unknown", reason: "timeout" };
      return propose(command, options);
    };
    expect((await link.until(client.put("k", "v"))).kind).toBe("committed");
  });
});

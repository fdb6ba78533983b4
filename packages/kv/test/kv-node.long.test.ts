import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { paxosConsensus } from "@quorate/paxos/log";
import { raftConsensus } from "@quorate/raft";
import { seededRandom } from "@quorate/runtime";
import { MemoryFileSystem, VirtualClock } from "@quorate/runtime/testing";
import { freePort } from "@quorate/servers";
import { createAuthority } from "@quorate/servers/certificates";
import { createMemoryNetwork } from "@quorate/transport";
import { createTcpTransport } from "@quorate/transport/tcp";
import { describe, expect, it, onTestFinished } from "vitest";
import {
  connectKv,
  encodeCommand,
  type KvNode,
  type KvNodeOptions,
  KvStateMachine,
  startKvNode,
  withPrefix,
} from "../src/index.ts";

const BURST = 200;

describe.each([raftConsensus, paxosConsensus])("a kv store on $name", (consensus) => {
  it("a client outlives the only node that it was given", async () => {
    const clock = new VirtualClock();
    const random = seededRandom("kv node");
    const network = createMemoryNetwork({}, { clock, random });
    const start = (listen: string, options: Partial<KvNodeOptions> = {}): Promise<KvNode> =>
      clock.until(
        startKvNode(
          { directory: "/data", listen, consensus, ...options },
          {
            clock,
            random: random.fork(listen),
            fileSystem: new MemoryFileSystem(),
            createTransport: (address) => network.transport(address),
          },
        ),
      );
    const first = await start("a:1");
    const createTransport = () => network.transport("client");
    const kv = await clock.until(connectKv("a:1", { clock, random, createTransport }));
    expect(await clock.until(kv.put("k", "v"))).toMatchObject({ kind: "committed" });

    const second = await start("b:1", { join: "a:1" });
    await clock.until(first.leave());
    expect(await clock.until(kv.getString("k"))).toBe("v");

    // This time the client can learn of the new node only by polling.
    const third = await start("c:1", { join: "b:1" });
    await clock.advance(2_000);
    network.partition("client", "b:1");
    await clock.until(second.leave());
    expect(await clock.until(kv.put("k", "w"))).toMatchObject({ kind: "committed" });

    await clock.until(kv.stop());
    expect(createTransport).not.toThrow(); // The client released its name.
    await clock.until(third.stop());
  });
});

describe("arguments", () => {
  it.each<[() => unknown, RegExp]>([
    [() => startKvNode({ directory: "unused" } as never), /listen must be/],
    [() => startKvNode({ dir: "unused", listen: "127.0.0.1:0" } as never), /"dir"; .* directory/],
    [() => startKvNode({ directory: "unused", engine: {} } as never), /engine is not an option/],
    [() => startKvNode({ directory: "unused" } as never, { tls: {} } as never), /tls is an option/],
    [() => connectKv("127.0.0.1:1", { tls: {} } as never), /tls is an option/],
    [() => connectKv([]), /nodes must be/],
    [() => connectKv("127.0.0.1"), /nodes must be an address/],
    [() => new KvStateMachine({ quota: 5 } as never), /"quota"; .* quotaBytes/],
    [() => withPrefix([] as never), /prefix must be/],
    [() => encodeCommand({ kind: "put", key: "k", value: 1 as never }), /value must be/],
    [() => encodeCommand({ kind: "get" } as never), /command.kind must be/],
    [
      () => encodeCommand({ kind: "range", key: "k", sort: { order: "desc" } as never }),
      /sort.order must be/,
    ],
  ])("rejects invalid input %#", async (call, message) => {
    await expect((async () => call())()).rejects.toMatchObject({
      name: "KvError",
      code: "invalid-option",
      message: expect.stringMatching(message) as string,
    });
  });
});

describe("kv nodes on TCP and real disks", () => {
  async function scratch(): Promise<(name: string, options?: object) => Promise<KvNode>> {
    const root = await mkdtemp(join(tmpdir(), "kv-node-"));
    const nodes: KvNode[] = [];
    onTestFinished(async () => {
      for (const node of nodes) await node.stop();
      await rm(root, { recursive: true });
    });
    return async (name, options) => {
      const directory = join(root, name);
      const node = await startKvNode({ directory, listen: "127.0.0.1:0", ...options });
      nodes.push(node);
      return node;
    };
  }

  it.each([raftConsensus, paxosConsensus])(
    "$name: no committed write is lost while every node is replaced under load",
    async (consensus) => {
      const start = await scratch();
      const first = await start("a", { consensus });
      await using kv = await connectKv({ nodes: first.address, timeoutMs: 20_000 });
      const outcomes: string[] = [];
      const done = new AbortController();
      const load = (async () => {
        while (!done.signal.aborted) outcomes.push((await kv.put(`k/${outcomes.length}`, "")).kind);
      })();
      const options = { consensus, join: first.address.replace("127.0.0.1", "localhost") };
      const others = await Promise.all(["b", "c", "d"].map((name) => start(name, options)));
      await first.leave();
      done.abort();
      await load;
      expect(new Set(outcomes)).toEqual(new Set(["committed"]));

      for (const node of others) await node.stop();
      const restarted = await start("b", options);
      await start("c", options);
      expect(restarted.address).toBe(others[0]!.address);
      expect((await kv.range(withPrefix("k/"))).count).toBe(outcomes.length);
    },
  );

  it("nodes and clients connect with TLS, also after a certificate reload", async () => {
    const start = await scratch();
    const authority = await createAuthority();
    const first = await start("a", { tls: await authority.issue("127.0.0.1") });
    first.reloadTls(await authority.issue("127.0.0.1"));
    await start("b", { tls: await authority.issue("127.0.0.1"), join: first.address });
    await using kv = await connectKv({ nodes: first.address, tls: await authority.issue("app") });
    expect(await kv.put("k", "v")).toMatchObject({ kind: "committed" });
    kv.reloadTls(await authority.issue("app"));
    await first.stop();
    await start("a", { tls: await authority.issue("127.0.0.1") });
    expect(await kv.getString("k", { timeoutMs: 20_000 })).toBe("v");
    const stranger = connectKv({ nodes: first.address, timeoutMs: 100 });
    await expect(stranger).rejects.toMatchObject({ code: "unavailable" });
  });

  it("rejects a certificate that does not name the advertised host", async () => {
    const start = await scratch();
    const authority = await createAuthority();
    const tls = await authority.issue("db1");
    const remedy = /subjectAltName=IP:127\.0\.0\.1/;
    await expect(start("a", { tls })).rejects.toThrow(remedy);
    const node = await start("a", { tls: await authority.issue("127.0.0.1") });
    expect(() => node.reloadTls(tls)).toThrow(remedy);
  });

  it("names the cause of each first-use mistake", async () => {
    const start = await scratch();
    const { address } = await start("a");
    await expect(start("a")).rejects.toMatchObject({ code: "in-use" });
    await expect(start("b", { listen: address })).rejects.toMatchObject({ code: "address-in-use" });
    await expect(start("b", { join: address, clusterName: "other" })).rejects.toThrow(/other/);
    await expect(connectKv({ nodes: address, clusterName: "other" })).rejects.toThrow(/other/);

    const spare = await start("spare");
    await spare.stop();
    const listen = spare.address;
    await expect(connectKv({ nodes: listen, timeoutMs: 100 })).rejects.toThrow(/ECONNREFUSED/);
    const peers = [address.replace("127.0.0.1", "localhost")];
    await expect(start("b", { listen, peers })).rejects.toThrow(/spell each address the same/);
    expect((await start("b", { listen, peers: [address] })).members().voters).toHaveLength(2);
  });
});

it("a burst of clients connects, although it exceeds maxHandshakes", async () => {
  const listen = { host: "127.0.0.1", port: await freePort() };
  // The node shares its event loop with the clients and accepts one connection in each iteration,
  // so on a busy machine the default timeout would expire in the listen queue.
  const options = { clusterId: "burst", handshakeTimeoutMs: 60_000 };
  const node = await startKvNode(
    { directory: "/data", listen },
    {
      fileSystem: new MemoryFileSystem(),
      createTransport: (nodeId) =>
        createTcpTransport({ ...options, nodeId, listen, maxHandshakes: 1 }),
    },
  );
  onTestFinished(() => node.stop());

  // A silent connection occupies the only handshake until the node has rejected a whole burst.
  const silent = connect(listen);
  await once(silent, "connect");
  let rejected = 0;
  const count = (): void => {
    if (++rejected === BURST) silent.destroy();
  };
  subscribe("quorate:transport:refused", count);
  onTestFinished(() => void unsubscribe("quorate:transport:refused", count));

  const clients = await Promise.allSettled(
    Array.from({ length: BURST }, (_, at) =>
      connectKv(
        { nodes: node.address, timeoutMs: 60_000 },
        { createTransport: () => createTcpTransport({ ...options, nodeId: `client-${at}` }) },
      ),
    ),
  );
  for (const client of clients) if (client.status === "fulfilled") await client.value.stop();
  expect(clients.filter(({ status }) => status === "rejected")).toEqual([]);
  expect(rejected).toBeGreaterThanOrEqual(BURST);
});

it("a client keeps using a published port if the advertised address is unreachable", async () => {
  const listen = { port: await freePort() };
  const advertise = { port: await freePort() };
  const node = await startKvNode(
    { directory: "/data", listen, advertise },
    { fileSystem: new MemoryFileSystem() },
  );
  onTestFinished(() => node.stop());
  await using kv = await connectKv(listen);
  expect(await kv.put("k", "v")).toMatchObject({ kind: "committed" });
});

import { seededRandom } from "@quorate/runtime";
import { unsupportedRelease } from "@quorate/runtime/internal";
import { MemoryFileSystem, VirtualClock } from "@quorate/runtime/testing";
import { createRaftNode, WalStorage } from "@quorate/raft";
import { createMemoryNetwork, type Transport } from "@quorate/transport";
import { describe, expect, it, onTestFinished } from "vitest";
import { KINDS } from "../src/codec/wire-numbers.ts";
import {
  createKvClient,
  encodeCommand,
  type KvServer,
  KvStateMachine,
  serveKv,
} from "../src/index.ts";
import { decodeReplies } from "../src/protocol/reply-codec.ts";
import { encodeRequests } from "../src/protocol/request-codec.ts";
import { protocolOf } from "../src/protocol/store-protocol.ts";
import { put } from "./machine.ts";

const VOTERS = ["a", "b", "c"];
const UNSUPPORTED = { kind: "rejected", reason: "unsupported-version" };

/**
 * Three nodes, of which `a` leads. Their store has a key, and no settings unless `c` reports version
 * 4. `serve` makes a node report a command version, or none if it is 0.
 */
async function cluster(versionOfC = 4) {
  const clock = new VirtualClock();
  const random = seededRandom("versions");
  const network = createMemoryNetwork({}, { clock, random });
  const settled = <T>(promise: Promise<T>): Promise<T> => clock.until(promise, 60_000);
  const transports = new Map([...VOTERS, "client"].map((name) => [name, network.transport(name)]));
  for (const transport of transports.values()) await transport.start();
  const logs = new Map(
    VOTERS.map((nodeId) => {
      const options = { directory: "/kv", voters: VOTERS };
      const storage = new WalStorage({ ...options, nodeId }, new MemoryFileSystem());
      const parts = { transport: transports.get(nodeId)!, storage, clock, random };
      return [nodeId, createRaftNode(options, { ...parts, machine: new KvStateMachine() })];
    }),
  );
  const servers = new Map<string, KvServer>();
  const serve = (name: string, version: number): void => {
    const transport = transports.get(name)!;
    const limited = {
      request: transport.request.bind(transport),
      onStream: transport.onStream.bind(transport),
      onRequest: (protocol, handler) =>
        transport.onRequest(
          protocol,
          protocol.endsWith("/version") ? () => Uint8Array.of(version) : handler,
        ),
    } as Transport;
    servers.get(name)?.();
    servers.set(name, serveKv(logs.get(name)!, limited, {}, { clock }));
  };
  await settled(Promise.all([...logs.values()].map((log) => log.start())));
  const transport = transports.get("client")!;
  const kv = createKvClient({ nodes: VOTERS }, { transport, clock, random });
  await settled(logs.get("a")!.propose(encodeCommand(put("key")), { forward: true }));
  const { leader } = logs.get("a")!.status();
  if (leader !== "a") await settled(logs.get(leader!)!.transferLeadership("a"));
  await clock.advance(100);
  for (const name of VOTERS) serve(name, name === "c" ? versionOfC : 4);
  if (versionOfC === 4) await settled(kv.put("key", "value"));
  onTestFinished(async () => {
    for (const server of servers.values()) server();
    await settled(Promise.all([kv, ...logs.values()].map((each) => each.stop())));
    await settled(Promise.all([...transports.values()].map((each) => each.stop())));
  });
  const explain = (): string[] => servers.get("a")!.explain();
  return { kv, clock, transport, logs, log: logs.get("a")!, serve, settled, explain };
}

describe("a store of 0.2.0", () => {
  it("rejects writes without effect, and names the node, until that node is upgraded", async () => {
    const { kv, clock, log, serve, settled, explain } = await cluster(2);
    const { bytes } = log.machine;
    expect(await settled(kv.put("other", "value"))).toEqual(UNSUPPORTED);
    expect([log.machine.bytes, log.machine.hasRecordedSettings]).toEqual([bytes, false]);
    expect(explain()).toEqual([unsupportedRelease('node "c"')]);

    serve("c", 4);
    await clock.advance(1_000);
    expect(explain()).toEqual([]);
    expect(await settled(kv.put("other", "value"))).toMatchObject({ kind: "committed" });
  });

  it("accepts writes once that node has stopped", async () => {
    const { kv, clock, serve, settled, explain } = await cluster(2);
    expect(await settled(kv.put("other", "value"))).toEqual(UNSUPPORTED);

    serve("c", 0);
    await clock.advance(3_000);
    expect(explain()).toEqual([]);
    expect(await settled(kv.put("other", "value"))).toMatchObject({ kind: "committed" });
  });

  it("records its settings without a write once every node is upgraded, and takes snapshots", async () => {
    const { kv, clock, logs, serve, settled } = await cluster(2);
    const recorded = () => [...logs.values()].map(({ machine }) => machine.hasRecordedSettings);
    expect(await settled(kv.configure({ quotaBytes: 9_999 }))).toEqual(UNSUPPORTED);
    expect(recorded()).toEqual([false, false, false]);

    serve("c", 4);
    await clock.advance(2_000);
    expect(recorded()).toEqual([true, true, true]);
    expect([...logs.values()].map((log) => log.metrics().snapshotsTaken)).toEqual([1, 1, 1]);
    expect(await settled(kv.configure({ quotaBytes: 9_999 }))).toMatchObject({ kind: "committed" });
  });

  it("accepts every command and enforces locks while a node is silent", async () => {
    const { kv, settled, explain } = await cluster(0);
    expect(await settled(kv.configure({ quotaBytes: 9_999 }))).toMatchObject({ kind: "committed" });
    expect(await settled(kv.advanceRevision(1_000))).toMatchObject({ kind: "committed" });
    await settled(kv.put("transactions/locks/key", "branch"));
    expect(await settled(kv.put("key", "value"))).toEqual({ kind: "rejected", reason: "conflict" });
    expect(explain()).toEqual([]);
  });
});

describe("a cluster with a node of 0.3.0", () => {
  it("records no store ID until that node is upgraded", async () => {
    const { kv, logs, serve, settled } = await cluster(4);
    const ids = () => [...logs.values()].map(({ machine }) => machine.restoredId);
    expect(await settled(kv.adoptStoreId("restored"))).toEqual(UNSUPPORTED);
    expect(ids()).toEqual([undefined, undefined, undefined]);

    for (const name of ["b", "c"]) serve(name, 5);
    expect(await settled(kv.adoptStoreId("restored"))).toMatchObject({ kind: "committed" });
    expect(kv.storeId).toBe("restored");
  });

  it("gets no batch until every node reports that it can apply one", async () => {
    const { kv, clock, serve, settled } = await cluster(4);
    const entriesOfTwoWrites = async (): Promise<number> => {
      const write = () => settled(Promise.all([kv.put("x", ""), kv.put("y", "")]));
      await write();
      await clock.advance(1_000);
      const outcomes = await write();
      await clock.advance(1_000);
      expect(outcomes).toMatchObject([{ kind: "committed" }, { kind: "committed" }]);
      return new Set(outcomes.map(({ index }) => index)).size;
    };
    serve("b", 6);
    expect(await entriesOfTwoWrites()).toBe(2);
    serve("c", 0);
    expect(await entriesOfTwoWrites()).toBe(2);
    serve("c", 6);
    expect(await entriesOfTwoWrites()).toBe(1);
    // A member that has become silent since does not end them.
    serve("c", 0);
    expect(await entriesOfTwoWrites()).toBe(1);
  });
});

describe("a command of a newer version", () => {
  const newerEntry = Buffer.from("\xFFQKV\x07\x06rename...", "latin1");

  it("stops a node that finds it in the log, before any entry of its batch is applied", () => {
    const machine = new KvStateMachine();
    const entries = [encodeCommand(put("a")), newerEntry];
    expect(() => machine.apply(entries.map((command, at) => ({ index: at + 1, command })))).toThrow(
      /the command "rename" needs command version 7.*upgrade this node/,
    );
    expect(machine.size).toBe(0);
  });

  it.each([
    ["an unknown kind", Uint8Array.of(1, KINDS.length)],
    ["a newer log entry", newerEntry],
  ])("does not reach the log when a client sends %s", async (_name, command) => {
    const { transport, log, settled } = await cluster();
    const { lastIndex } = log.status();
    const session = { sessionId: 1, sequence: 1, answeredBelow: 1 };
    const requests = [{ kind: "propose", timeoutMs: 1_000, ...session, command }] as const;
    const request = encodeRequests({ maxReplyBytes: 1_024, requests });
    const { replies } = decodeReplies(
      await settled(transport.request("a", protocolOf(undefined), request)),
    );
    expect(replies).toEqual([{ kind: "refused", code: "unsupported-version" }]);
    expect(log.status().lastIndex).toBe(lastIndex);
  });
});

import { tmpdir } from "node:os";
import { startLocalKv } from "@quorate/kv/local";
import { systemClock } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";
import { createMemoryNetwork } from "@quorate/transport";
import { describe, expect, it, vi } from "vitest";
import { MemberList, type Members } from "../src/nodes/machines/member-list.ts";
import {
  RemoteNodes,
  RemoteProcess,
  type ServedProcess,
  serveProcess,
} from "../src/nodes/machines/remote-nodes.ts";
import { MemberChanges } from "../src/nodes/member-changes.ts";
import { fetchNodeStatuses } from "../src/nodes/node-status.ts";
import { serveVotes } from "../src/nodes/node-votes.ts";
import type { ProcessEvent } from "../src/supervisor/supervised-process.ts";

const at = (port: number) => ({ host: "127.0.0.1", port });
const FOUNDED: Members = { nodeIds: ["n1"], formerIds: [], addresses: { n1: at(7_001) } };
/** Runs at a hundredth of real time, so that no request times out on a machine that stalls. */
const SLOW_CLOCK = {
  now: () => systemClock.now() / 100,
  wallTime: () => systemClock.wallTime(),
  setTimer: (delayMs, fire) => systemClock.setTimer(delayMs * 100, fire),
};

describe("the member list", () => {
  it("is the same for all processes, and rejects a conflicting change", async () => {
    const store = await startLocalKv();
    const [one, other] = [
      new MemberList(await store.client(), FOUNDED.nodeIds, FOUNDED.addresses),
      new MemberList(await store.client(), FOUNDED.nodeIds, FOUNDED.addresses),
    ];
    const seen: (readonly string[])[] = [];
    other.onChange(({ nodeIds }) => seen.push(nodeIds));
    expect(await one.read()).toEqual(FOUNDED);

    await one.keep({ change: { joins: "n2" }, addresses: { n1: at(7_001), n2: at(7_002) } });
    await expect(other.keep({ nodeIds: ["n3"] })).rejects.toMatchObject({ code: "not-ready" });
    await one.keep({ change: undefined, nodeIds: ["n1", "n2"] });
    expect(await other.read()).toEqual({
      nodeIds: ["n1", "n2"],
      formerIds: [],
      addresses: { n1: at(7_001), n2: at(7_002) },
    });
    expect(seen).toEqual([["n1"], ["n1", "n2"]]);
    await store[Symbol.asyncDispose]();
  });

  it("starts from the cluster file's nodes if the initial ones have been replaced", async () => {
    await using store = await startLocalKv();
    const addresses = { n2: at(7_002) };
    expect(new MemberList(await store.client(), ["n1"], addresses).addresses).toEqual(addresses);
  });

  it("adds a store once, and only between membership changes", async () => {
    await using store = await startLocalKv();
    const open = async () => new MemberList(await store.client(), ["n1"], FOUNDED.addresses);
    const gateway = await open();
    await gateway.keep({ change: { joins: "n2", leaves: "n1" } });
    await using early = await open();
    early.start({}, () => ["guests"]);
    await early.firstRead;
    await gateway.keep({ change: undefined, nodeIds: ["n2"] });
    await early.until(({ addedStores }) => addedStores !== undefined);

    await expect(
      gateway.keep({ change: { joins: "n3" } }),
      "it has not seen the store",
    ).rejects.toThrow("try again");
    await gateway.read();
    await gateway.keep({ nodeIds: ["n2", "n3"] });
    await using late = await open();
    late.start({}, () => ["guests", "keys"]);
    await late.until(({ addedStores }) => addedStores?.["keys"] !== undefined);
    expect(late.known.addedStores).toEqual({
      guests: { voters: ["n2"] },
      keys: { voters: ["n2", "n3"] },
    });
  });
});

describe("the address in a request to add a node", () => {
  it.each([
    ["corrects that of a joining node", { change: { joins: "n2" } }, at(7_009)],
    ["never moves a member", { nodeIds: ["n1", "n2"] }, at(7_002)],
    ["never moves a node whose join is being cancelled", { change: { leaves: "n2" } }, at(7_002)],
  ])("%s", async (_, state, expected) => {
    await using store = await startLocalKv();
    const members = new MemberList(await store.client(), ["n1"], FOUNDED.addresses);
    await members.keep({ ...state, addresses: { n1: at(7_001), n2: at(7_002) } });
    const transport = createMemoryNetwork().transport("g1");
    const nodes = new RemoteNodes({ members, founders: ["n1"] }, "cluster", transport);
    await nodes.expect({ id: "n2", address: at(7_009) });
    await members.read();
    expect(members.addresses).toEqual({ n1: at(7_001), n2: expected });
  });
});

it("a new node's address is stored with its change, and never by a rejected request", async () => {
  await using store = await startLocalKv();
  const members = new MemberList(await store.client(), ["n1"], FOUNDED.addresses);
  const network = createMemoryNetwork({}, { clock: SLOW_CLOCK });
  await using n1 = network.transport("n1");
  await using transport = network.transport("g1");
  await Promise.all([n1.start(), transport.start()]);
  serveProcess({ report: () => ({ isUp: true }) }, tmpdir(), n1);
  serveVotes(new Map(), { votes: true }, n1, { shards: [] });
  const nodes = new RemoteNodes({ members, founders: ["n1"] }, "cluster", transport);
  await nodes.processes[0].look();
  const changes = new MemberChanges({ nodes, transport, stores: new Map() });
  const stored = [];
  members.onChange(({ change, addresses }) => stored.push({ change, addresses }));
  const request = async (id, leaves?) => {
    const newNode = { id, address: at(7_002) };
    await nodes.expect(newNode);
    return changes.change({ joins: true, newNode, leaves });
  };

  await expect(request("n2", "n9")).rejects.toThrow("n9 is not a member");
  const joining = request("n3").catch(({ message }) => message);
  await members.until(({ change }) => change !== undefined);
  await expect(request("n4")).rejects.toThrow("n3 is joining");
  await changes.stop();
  expect(await joining).toContain("the cluster is stopping");
  expect(stored.slice(1)).toEqual([
    { change: { joins: "n3" }, addresses: { n1: at(7_001), n3: at(7_002) } },
  ]);
});

describe("the process of a node on another machine", () => {
  it("counts a restart as requested only after a stop that it has announced", async () => {
    const network = createMemoryNetwork();
    const clock = new VirtualClock();
    await using gateway = network.transport("g1");
    await gateway.start();
    const members = new MemberList(undefined, ["n1"], FOUNDED.addresses);
    const nodes = new RemoteNodes({ members, founders: ["n1"] }, "cluster", gateway, clock);
    const [seen] = nodes.processes;
    nodes.watch();
    const history = [];
    for (const isRequested of [true, false, true, true, false]) {
      await using node = network.transport("n1");
      await node.start();
      const announceStop = serveProcess({ report: () => ({ isUp: true }) }, tmpdir(), node, clock);
      await seen.look();
      history.push(`${seen.requestedRestarts} of ${seen.restarts}`);
      if (isRequested) announceStop();
      await seen.look();
      expect(seen.downReason).toBe(isRequested ? "it was stopped" : undefined);
      await clock.advance(1);
    }
    await nodes.stop();
    expect(history).toEqual(["0 of 0", "1 of 1", "1 of 2", "2 of 3", "3 of 4"]);
    expect(await fetchNodeStatuses(gateway, [seen])).toMatchObject([
      { restarts: 4, requestedRestarts: 3 },
    ]);
  });

  it("is observed starting, leading, losing its data, being repaired and going silent", async () => {
    const network = createMemoryNetwork();
    const [node, gateway] = [network.transport("n1"), network.transport("g1")];
    await Promise.all([node.start(), gateway.start()]);
    let state: ReturnType<ServedProcess["report"]> = { isUp: false, reason: "it is starting" };
    const leave = vi.fn<() => void>();
    const startAgain = (): void => void (state = { isUp: true });
    serveProcess({ report: () => state, startAgain, leave }, tmpdir(), node);

    const seen = new RemoteProcess("n1", gateway, systemClock);
    const events: ProcessEvent[] = [];
    seen.onEvent((event) => events.push(event));
    await seen.look();
    expect([seen.isUp, seen.downReason, events]).toEqual([false, "it is starting", []]);
    state = { isUp: true, elections: [{ number: 1, group: "shard-1" }] };
    await seen.look();
    await seen.look();
    const up = { kind: "up", pid: process.pid };
    expect(events.splice(0)).toEqual([up, { kind: "reported", report: { leads: "shard-1" } }]);
    expect(seen.disk?.totalBytes).toBeGreaterThan(0);

    const damages = [{ part: "shard-1", folder: "shard-1", file: "a file", reason: "gone" }];
    state = { isUp: false, reason: "its data is gone", damages, isLost: true };
    await seen.look();
    expect([seen.isLost, seen.halted]).toEqual([true, damages]);
    await seen.startAgain();
    expect(events.splice(0)).toEqual([{ kind: "halted", reason: "its data is gone" }, up]);

    await seen.look("leave");
    expect(leave).toHaveBeenCalledOnce();
    await node.stop();
    await seen.look();
    expect([seen.isUp, events[0]?.kind]).toEqual([false, "silent"]);
    await gateway.stop();
  });
});

import { describe, expect, it } from "vitest";
import { compareBallots, NO_BALLOT } from "../src/core/ballot.ts";
import type { Item } from "../src/register/core/item.ts";
import { CONFIG_KEY } from "../src/register/core/register-config.ts";
import {
  append,
  carry,
  collect,
  compareAndSet,
  type Envelope,
  isolated,
  read,
  RegisterCluster,
  text,
  put,
} from "./register-cluster.ts";

const NODES = ["n1", "n2", "n3"];

function committed(result: unknown): unknown {
  return { kind: "committed", result };
}

/** Returns a filter that holds back frames with items of these types. */
function without(...types: Item["type"][]): (envelope: Envelope) => boolean {
  return ({ message }) =>
    message.kind !== "items" || !message.items.some(({ type }) => types.includes(type));
}

function holdBack(cluster: RegisterCluster, isHeld: (envelope: Envelope) => boolean): Envelope[] {
  const held: Envelope[] = [];
  cluster.delivers = (envelope) => {
    if (!isHeld(envelope)) return true;
    held.push(envelope);
    return false;
  };
  return held;
}

describe("one key", () => {
  it("is written and read from any node", () => {
    const cluster = new RegisterCluster(NODES);
    expect(cluster.do("n1", read("k"))).toEqual(committed(null));
    expect(cluster.do("n1", put("k", "tea"))).toEqual(committed(undefined));
    expect(cluster.do("n2", read("k"))).toEqual(committed("tea"));
    expect(cluster.do("n3", append("k", "!"))).toEqual(committed("tea!"));
    expect(cluster.do("n1", put("k", null))).toEqual(committed(true));
    expect(cluster.do("n2", read("k"))).toEqual(committed(null));
  });

  it("CASPaxos §2.2.1: a proposer that keeps its promise writes in one round trip", () => {
    const cluster = new RegisterCluster(NODES);
    for (let number = 0; number < 5; number++) cluster.do("n1", append("k", `${number}`));
    expect(cluster.sentOf("prepare")).toHaveLength(2);
    expect(cluster.sentOf("accept")).toHaveLength(10);
    expect(cluster.do("n2", read("k"))).toEqual(committed("01234"));
  });

  it("a read on which a quorum agrees takes one round trip and writes nothing", () => {
    const cluster = new RegisterCluster(NODES);
    cluster.do("n1", put("k", "tea"));
    const before = cluster.sentOf("prepare").length + cluster.sentOf("accept").length;
    expect(cluster.do("n2", read("k"))).toEqual(committed("tea"));
    expect(cluster.do("n1", put("k", "noodles"))).toEqual(committed(undefined));
    const after = cluster.sentOf("prepare").length + cluster.sentOf("accept").length;
    expect(after).toBe(before + 2); // Only accepts: the read did not invalidate the promises.
  });

  it("if acceptors disagree, a read runs a ballot that completes the pending write", () => {
    const cluster = new RegisterCluster(NODES);
    cluster.do("n1", put("k", "old"));
    // Only n3 accepts the new value, and then n1 is cut off.
    cluster.delivers = ({ from, to }) => from === "n1" && to === "n3";
    cluster.submit("n1", put("k", "new"));
    cluster.settle();
    cluster.delivers = isolated("n1");
    expect(cluster.do("n2", read("k"))).toEqual(committed("new"));
    cluster.delivers = isolated("n3");
    expect(cluster.do("n2", read("k"))).toEqual(committed("new"));
  });

  it("a node's queued operations on one key share the next ballot", () => {
    const cluster = new RegisterCluster(NODES);
    const all = Array.from({ length: 100 }, (_, at) => append("k", `${at};`));
    for (const each of all) cluster.submit("n1", each);
    cluster.run(100);
    expect(cluster.outcomeOf(all[99]!)).toEqual(committed(all.map((_, at) => `${at};`).join("")));
    expect(cluster.sentOf("accept")).toHaveLength(4);
  });

  it("a promise for an earlier ballot does not count for the current one", () => {
    const cluster = new RegisterCluster(NODES);
    const held = holdBack(cluster, ({ to }) => to === "n1");
    const first = put("k", "first");
    cluster.submit("n1", first);
    cluster.settle(); // the promises of n2 and n3 to n1's first ballot are held back
    cluster.delivers = isolated("n1");
    expect(cluster.do("n2", put("k", "second"))).toEqual(committed(undefined));
    cluster.delivers = ({ from, to }) => from === "n1" && to !== "n1";
    cluster.tick("n1", 50); // Retransmits and gets no reply.
    for (const envelope of held) {
      cluster.act("n1", (core) => core.receive(envelope.from, envelope.message));
    }
    cluster.delivers = () => true;
    cluster.run(2_000);
    expect(cluster.do("n3", read("k"))).toEqual(committed("first"));
    expect(cluster.outcomeOf(first)).toEqual(committed(undefined));
  });

  it("no more than `maxPendingBytes` wait for the disk, however many writes a node starts concurrently", () => {
    const maxPendingBytes = 10_000;
    const cluster = new RegisterCluster(["n1"], { maxPendingBytes });
    const value = "x".repeat(1_000);
    const all = Array.from({ length: 100 }, (_, at) => put(`k${at}`, value));
    cluster.disksAreFast = false;
    for (const each of all) cluster.submit("n1", each);
    const { pending } = cluster.disk("n1");
    while (pending.length > 0) {
      const values = pending.flatMap(({ records }) =>
        records.filter((record) => record.kind === "key" && record.state?.accepted),
      );
      expect(values.length * value.length).toBeLessThanOrEqual(maxPendingBytes);
      cluster.completeWrites("n1", pending.length);
    }
    cluster.disksAreFast = true;
    cluster.run(10_000);
    for (const each of all) expect(cluster.outcomeOf(each)).toEqual(committed(undefined));
  });

  it("an accept raises the promise, so that a lower ballot is rejected", () => {
    const cluster = new RegisterCluster(NODES);
    const late = holdBack(cluster, ({ from, to }) => from === "n1" && to !== "n1");
    const lost = put("k", "late");
    cluster.submit("n1", lost);
    cluster.settle();
    cluster.delivers = isolated("n1");
    cluster.do("n2", put("k", "tea"));
    cluster.do("n2", put("k", "noodles"));
    const { promised } = cluster.disk("n3").keys.get("k")!;
    cluster.delivers = () => true;
    for (const envelope of late) cluster.deliver(envelope);
    expect(compareBallots(cluster.disk("n3").keys.get("k")!.promised, promised)).toBe(0);
  });

  it("competing proposers all finish", () => {
    const cluster = new RegisterCluster(NODES);
    const all = NODES.flatMap((id) =>
      Array.from({ length: 20 }, (_, at) => ({ id, operation: append("k", `${id}.${at};`) })),
    );
    for (const { id, operation } of all) {
      cluster.submit(id, operation);
      cluster.tick(id, 1);
    }
    for (let ms = 0; ms < 20_000; ms += 10) cluster.run(10);
    const outcomes = all.map(({ operation }) => cluster.outcomeOf(operation)?.kind);
    expect(new Set(outcomes)).toEqual(new Set(["committed"]));
    const { result } = cluster.do("n1", read("k")) as { readonly result: string };
    expect(result.split(";").filter(Boolean).toSorted()).toEqual(
      all.map((_, at) => `n${1 + Math.floor(at / 20)}.${at % 20}`).toSorted(),
    );
  });

  it("a failed comparison is linearized like a write", () => {
    const cluster = new RegisterCluster(NODES);
    cluster.do("n1", put("k", "tea"));
    expect(cluster.do("n2", compareAndSet("k", "noodles", "x"))).toEqual(committed(false));
    expect(cluster.do("n3", compareAndSet("k", "tea", "x"))).toEqual(committed(true));
    expect(cluster.do("n2", read("k"))).toEqual(committed("x"));
  });

  it("an absent key is not reported from a cached promise", () => {
    const cluster = new RegisterCluster(NODES);
    expect(cluster.do("n2", put("k", null))).toEqual(committed(false));
    expect(cluster.do("n2", compareAndSet("k", "tea", "x"))).toEqual(committed(false));
    cluster.do("n1", put("k", "tea"));
    expect(cluster.do("n2", compareAndSet("k", "tea", "x"))).toEqual(committed(true));
  });

  it("an attempt that another proposer completed is not applied again", () => {
    const cluster = new RegisterCluster(NODES);
    cluster.do("n1", append("k", "a"));
    // Only n3 accepts n1's "b". n2 completes it and appends "c". n1 then learns that it was
    // preempted.
    cluster.delivers = ({ from, to }) => from === "n1" && to === "n3";
    const ours = append("k", "b");
    cluster.submit("n1", ours);
    cluster.settle();
    cluster.delivers = isolated("n1");
    expect(cluster.do("n2", append("k", "c"))).toEqual(committed("abc"));
    cluster.delivers = () => true;
    cluster.run(2_000);
    expect(cluster.outcomeOf(ours)).toEqual(committed("ab"));
    expect(cluster.do("n3", read("k"))).toEqual(committed("abc"));
  });

  it("an attempt that no proposer completed is retried and applied once", () => {
    const cluster = new RegisterCluster(NODES);
    cluster.do("n1", append("k", "a"));
    cluster.delivers = () => false; // Only n1 itself accepts.
    const ours = append("k", "b");
    cluster.submit("n1", ours);
    cluster.settle();
    cluster.delivers = isolated("n1");
    expect(cluster.do("n2", append("k", "c"))).toEqual(committed("ac"));
    cluster.delivers = () => true;
    cluster.run(2_000);
    expect(cluster.outcomeOf(ours)).toEqual(committed("acb"));
  });

  it("a timeout is rejected before phase 2, and unknown after it", () => {
    const cluster = new RegisterCluster(NODES);
    cluster.do("n1", put("k", "tea"));
    cluster.delivers = isolated("n1");
    const early = { ...put("new", "x"), deadlineMs: 500 };
    const late = { ...put("k", "x"), deadlineMs: 500 };
    const reading = { ...read("k"), deadlineMs: 500 };
    expect(cluster.do("n1", early)).toEqual({ kind: "rejected", reason: "unavailable" });
    expect(cluster.do("n1", late)).toEqual({ kind: "unknown", reason: "timeout" });
    expect(cluster.do("n1", reading)).toEqual({ kind: "rejected", reason: "unavailable" });
  });

  it("an operation beyond maxOperations is overloaded", () => {
    const cluster = new RegisterCluster(NODES, { maxOperations: 2 });
    cluster.submit("n1", put("a", "x"));
    cluster.submit("n1", put("b", "x"));
    const third = put("c", "x");
    cluster.submit("n1", third);
    expect(cluster.outcomeOf(third)).toEqual({ kind: "rejected", reason: "overloaded" });
  });

  it("cached promises stay within their limit", () => {
    const cluster = new RegisterCluster(NODES, { maxPromisedKeys: 10 });
    for (let at = 0; at < 50; at++) cluster.do("n1", put(`k${at}`, "x"));
    expect(cluster.core("n1").proposer).toMatchObject({ promisedKeys: 10, busyKeys: 0 });
  });

  it("unused states are evicted, and read from disk when needed", () => {
    const cluster = new RegisterCluster(NODES, { cacheBytes: 10_000 });
    for (let at = 0; at < 200; at++) cluster.do("n1", put(`k${at}`, "x".repeat(100)));
    for (const id of NODES) expect(cluster.core(id).keysInMemory).toBeLessThan(60);
    expect(cluster.do("n2", read("k3"))).toEqual(committed("x".repeat(100)));
  });
});

describe("a large value", () => {
  const LARGE = "x".repeat(10_000);

  it.each([1, 5_000])("is resent once, when a link that lost it for %i ms works again", (ms) => {
    const cluster = new RegisterCluster(["n1", "n2"]);
    cluster.do("n1", put("k", "tea"));
    cluster.delivers = () => false;
    const written = cluster.submit("n1", put("k", LARGE));
    cluster.run(ms);
    cluster.delivers = () => true;
    cluster.run(1_000);
    expect(cluster.outcomeOf(written)).toEqual(committed(undefined));
    expect(cluster.sentOf("accept")).toHaveLength(3);
  });
});

it("at most 20,000 requests wait for disk reads, and later ones are served again", () => {
  const core = new RegisterCluster(NODES).core("n1");
  const items = Array.from({ length: 20_001 }, (_, id): Item => ({ type: "query", id, key: "k" }));
  const replies = [items, [{ ...items.at(-1)!, key: "other" }]].map((some) => {
    core.receive("n2", { kind: "items", epoch: 0, items: some });
    for (const key of core.ready().reads) core.loaded(key, undefined);
    const { message } = core.ready().messages[0] ?? {};
    return message?.kind === "items" ? message.items.length : 0;
  });
  expect(replies).toEqual([20_000, 1]);
});

describe("durability", () => {
  it("no reply depends on state that a crash could lose", () => {
    const cluster = new RegisterCluster(NODES);
    cluster.disksAreFast = false;
    const written = put("k", "tea");
    cluster.submit("n1", written);
    cluster.settle();
    for (const type of ["promise", "accepted", "answer"] as const) {
      expect(cluster.sentOf(type)).toEqual([]);
    }
    for (const id of NODES) cluster.boot(id);
    for (const id of NODES) expect(cluster.disk(id).keys.size).toBe(0);
  });

  it("a query does not return a proposal before it is durable", () => {
    const cluster = new RegisterCluster(NODES);
    cluster.disksAreFast = false;
    cluster.submit("n1", put("k", "tea"));
    cluster.settle();
    for (const id of NODES) cluster.completeWrites(id, 1);
    cluster.settle(); // all have accepted, in memory
    const reading = read("k");
    cluster.submit("n2", reading);
    cluster.settle();
    expect(cluster.outcomeOf(reading)).toBeUndefined();
    for (const id of NODES) cluster.completeWrites(id);
    cluster.settle();
    expect(cluster.outcomeOf(reading)).toEqual(committed("tea"));
  });

  it("ballots and marks are not reused after a restart", () => {
    const cluster = new RegisterCluster(NODES);
    cluster.do("n1", put("k", "a"));
    const before = cluster.disk("n2").keys.get("k")!.accepted!;
    for (const id of NODES) cluster.boot(id);
    cluster.do("n1", put("k", "b"));
    const after = cluster.disk("n2").keys.get("k")!.accepted!;
    expect(after.ballot).not.toEqual(before.ballot);
    expect(after.value.marks[0]).not.toEqual(before.value.marks[0]);
  });

  it("a wiped acceptor does not vote", () => {
    const cluster = new RegisterCluster(NODES);
    cluster.delivers = isolated("n3");
    cluster.do("n1", put("k", "tea"));
    cluster.wipe("n2");
    expect(cluster.core("n2").votes).toBe(false);
    cluster.delivers = isolated("n1");
    const reading = { ...read("k"), deadlineMs: 1_000 };
    expect(cluster.do("n3", reading)).toEqual({ kind: "rejected", reason: "unavailable" });
    cluster.delivers = () => true;
    expect(cluster.do("n3", read("k"))).toEqual(committed("tea"));
  });
});

describe("deletion (CASPaxos §3.1)", () => {
  it("a deleted key is garbage-collected on all acceptors", () => {
    const cluster = new RegisterCluster(NODES, { collectAfterMs: 100 });
    cluster.do("n1", put("k", "tea"));
    cluster.do("n1", put("k", null));
    for (const id of NODES) expect(cluster.disk(id).keys.has("k")).toBe(true);
    cluster.run(1_000);
    for (const id of NODES) expect(cluster.disk(id).keys.size).toBe(0);
    expect(cluster.do("n2", read("k"))).toEqual(committed(null));
    expect(cluster.do("n3", append("k", "new"))).toEqual(committed("new"));
  });

  it("a delayed accept from before the deletion is rejected", () => {
    const cluster = new RegisterCluster(NODES);
    const late = holdBack(cluster, ({ from, to, message }) => {
      const isAccept =
        message.kind === "items" && message.items.some(({ type }) => type === "accept");
      return from === "n1" && to !== "n1" && isAccept;
    });
    cluster.submit("n1", put("k", "from the dead"));
    cluster.settle();
    expect(late.length).toBe(2);
    cluster.boot("n1");
    cluster.delivers = () => true;
    cluster.do("n2", put("k", "tea"));
    cluster.do("n2", put("k", null));
    expect(cluster.do("n2", collect("k"))).toBeUndefined();
    for (const id of NODES) expect(cluster.disk(id).keys.size).toBe(0);
    for (const envelope of late) cluster.deliver(envelope);
    cluster.settle();
    expect(cluster.do("n3", read("k"))).toEqual(committed(null));
  });

  it("a leftover tombstone does not hide a write by a proposer with low ballots", () => {
    const cluster = new RegisterCluster(NODES);
    for (let at = 0; at < 20; at++) cluster.do("n1", put("k", `${at}`));
    cluster.do("n1", put("k", null));
    // n3 misses the removal, and keeps a tombstone with a high ballot.
    cluster.delivers = (envelope) => envelope.to !== "n3" || without("forget")(envelope);
    cluster.submit("n1", collect("k"));
    cluster.run(500);
    expect(cluster.disk("n1").keys.size).toBe(0);
    expect(cluster.disk("n3").keys.has("k")).toBe(true);
    for (const id of NODES) cluster.boot(id); // Their rounds restart at 1.
    cluster.delivers = isolated("n3");
    expect(cluster.do("n2", put("k", "noodles"))).toEqual(committed(undefined));
    cluster.delivers = isolated("n1");
    expect(cluster.do("n3", read("k"))).toEqual(committed("noodles"));
  });

  it("no key is garbage-collected while an acceptor is down", () => {
    const cluster = new RegisterCluster(NODES, { collectAfterMs: 100, timeoutMs: 500 });
    cluster.do("n1", put("k", "tea"));
    cluster.delivers = isolated("n3");
    cluster.do("n1", put("k", null));
    cluster.run(5_000);
    expect(cluster.disk("n1").keys.has("k")).toBe(true);
    cluster.delivers = () => true;
    cluster.run(10_000);
    for (const id of NODES) expect(cluster.disk(id).keys.size).toBe(0);
  });

  it("a key that is written again before its collection survives", () => {
    const cluster = new RegisterCluster(NODES);
    cluster.do("n1", put("k", "tea"));
    cluster.do("n1", put("k", null));
    const held = holdBack(cluster, (envelope) => !without("forget")(envelope));
    cluster.submit("n1", collect("k"));
    cluster.run(100);
    cluster.delivers = (envelope) => without("forget")(envelope);
    cluster.do("n2", put("k", "noodles"));
    for (const { from, to, message } of held)
      cluster.act(to, (core) => core.receive(from, message));
    cluster.delivers = () => true;
    expect(cluster.do("n3", read("k"))).toEqual(committed("noodles"));
  });

  it("an acceptor that has since promised a higher ballot keeps the key", () => {
    const cluster = new RegisterCluster(NODES);
    cluster.do("n1", put("k", "tea"));
    cluster.do("n1", put("k", null));
    const held = holdBack(cluster, (envelope) => !without("forget")(envelope));
    cluster.submit("n1", collect("k"));
    cluster.settle();
    cluster.delivers = without("accept", "forget");
    cluster.submit("n2", put("k", "noodles"));
    cluster.settle();
    const promised = cluster.disk("n3").keys.get("k")!;
    for (const { from, to, message } of held) {
      cluster.act(to, (core) => core.receive(from, message));
    }
    expect(cluster.disk("n3").keys.get("k")).toEqual(promised);
  });

  it("a write whose key was garbage-collected in the meantime ends as lost-track", () => {
    const cluster = new RegisterCluster(NODES);
    cluster.do("n1", append("k", "a"));
    cluster.delivers = ({ from, to }) => from === "n1" && to === "n3";
    const ours = append("k", "b");
    cluster.submit("n1", ours);
    cluster.settle();
    // n1 works as an acceptor, but its requests as a proposer are held back.
    cluster.delivers = (envelope) =>
      envelope.from !== "n1" || without("prepare", "accept")(envelope);
    cluster.do("n2", put("k", null));
    cluster.do("n2", collect("k"), 300);
    cluster.do("n2", put("k", "again"));
    cluster.delivers = () => true;
    cluster.run(3_000);
    expect(cluster.outcomeOf(ours)).toEqual({ kind: "unknown", reason: "lost-track" });
    expect(cluster.do("n3", read("k"))).toEqual(committed("again"));
  });
});

it("a configuration of an earlier epoch is ignored", () => {
  const cluster = new RegisterCluster(["n1", "n2", "n3"]);
  const members = ["n1", "n2", "n3"].map((node) => ({ node, storageId: 0, joined: 0 }));
  const config = { epoch: 2, members, next: undefined, forgotten: NO_BALLOT };
  cluster.act("n1", (core) => core.adopt(config));
  cluster.act("n1", (core) => core.adopt({ ...config, epoch: 1 }));
  expect(cluster.core("n1").config.epoch).toBe(2);
  expect(cluster.disk("n1").keys.has(CONFIG_KEY)).toBe(false);
});

it("an unfinished proposal of a joint configuration cannot replace a later write", () => {
  const cluster = new RegisterCluster([...NODES, "n4"], {}, "test", NODES);
  const first = cluster.core("n1").config;
  const next = ["n1", "n2", "n4"].map((node) => ({ node, storageId: 0, joined: 0 }));
  const adopt = (config: typeof first): void => {
    for (const id of cluster.nodes) cluster.act(id, (core) => core.adopt(config));
  };
  const within =
    (...side: string[]) =>
    ({ from, to }: Envelope) =>
      side.includes(from) && side.includes(to);
  cluster.do("n2", put("k", "old"));
  adopt({ ...first, epoch: 1, next });
  cluster.do("n2", carry("k"));
  // A majority of the old members raises its ballots, unseen by a majority of the new ones.
  cluster.delivers = within("n1", "n3");
  for (const key of ["a", "b", "c", "k"]) cluster.do("n3", { ...append(key, "?"), deadlineMs: 0 });
  adopt({ ...first, epoch: 2, members: next });
  cluster.delivers = within("n2", "n4");
  expect(cluster.do("n2", put("k", "new"))).toEqual(committed(undefined));
  cluster.delivers = within("n1", "n2");
  expect(cluster.do("n2", read("k"))).toEqual(committed("new"));
});

describe("an acceptor that joins again", () => {
  it("has no old keys, even before the reset is durable", () => {
    const cluster = new RegisterCluster(NODES);
    cluster.do("n1", put("k", "tea"));
    const member = (node: string, joined = 0) => ({ node, storageId: 0, joined });
    const others = [member("n1"), member("n2")];
    const config = { members: others, next: undefined, forgotten: NO_BALLOT };
    cluster.act("n3", (core) => core.adopt({ ...config, epoch: 1 }));
    cluster.disksAreFast = false;
    const next = [...others, member("n3", 2)];
    cluster.act("n3", (core) => core.adopt({ ...config, epoch: 2, next }));
    const ballot = { round: 99, node: "n1", incarnation: 7 };
    const items = [{ type: "prepare" as const, id: 1, key: "k", ballot }];
    cluster.act("n3", (core) => core.receive("n1", { kind: "items", epoch: 2, items }));
    expect(cluster.disk("n3").keys.get("k")).toBeDefined();
    cluster.completeWrites("n3");
    expect(cluster.sentOf("promise").at(-1)).toMatchObject({ id: 1, accepted: undefined });
    expect(cluster.disk("n3").keys.get("k")).toEqual({ promised: ballot, accepted: undefined });
  });
});

describe("cells", () => {
  it("get a distinct version for each change, even within one ballot", () => {
    const cluster = new RegisterCluster(NODES);
    const seen: unknown[] = [];
    const noting = (value: string) => ({
      ...put("k", value),
      decide: () => ({
        kind: "change" as const,
        value: new TextEncoder().encode(value),
        result: (mark: unknown) => (seen.push(mark), undefined),
      }),
    });
    for (const value of ["a", "b", "c"]) cluster.submit("n1", noting(value));
    cluster.run(100);
    expect(new Set(seen.map((mark) => JSON.stringify(mark))).size).toBe(seen.length);
    expect(text(cluster.disk("n2").keys.get("k")!.accepted!.value.value)).toBe("c");
  });
});

import type { Consensus } from "@quorate/replication/member";
import { defineState, subscribe } from "@quorate/replication/replicate";
import { replicateInMemoryWith } from "@quorate/replication/replicate/internal";
import { describe, expect, test } from "vitest";
import { A, B, C, createLab, type Options } from "./lab.ts";

const counters = {
  state: { counts: new Map<string, number>() },
  events: {},
  serveClients: true,
  actions: {
    run(this: any, state: any, topic: string, event: unknown = 1, times: number = 1): void {
      state.counts.set(topic, (state.counts.get(topic) ?? 0) + times);
      for (let left = times; left > 0; left--) this.emit(topic, event);
    },
    buy(this: any, state: any, topic: string): void {
      const order = { items: ["soup"] };
      state.order = order;
      this.emit(topic, state.order);
      state.order.items.push("bread");
    },
  },
  queries: {
    count: (state: any, topic: string): number => state.counts.get(topic) ?? 0,
    broken(): never {
      throw new RangeError("no such room");
    },
  },
} as Options;

async function startCounters(consensus: Consensus, where: string, options: Options = {}) {
  const lab = createLab(consensus, { ...counters, ...options });
  const nodes = await lab.startAll();
  const leader = nodes.find((node) => node.status().isLeader)!;
  const follower = nodes.find((node) => node !== leader)!;
  const source = (where === "client" ? await lab.connect() : follower) as any;
  /** Returns the updates so far, without their indices. */
  const follow = (topic: string, given: object = { query: "count", args: [topic] }): unknown[] => {
    const updates: unknown[] = [];
    const listener = (update: any): number =>
      updates.push(update.kind === "gap" ? { gap: update.result } : (update.event ?? update.error));
    subscribe(source, topic, listener, given);
    return updates;
  };
  const emit = async (...args: unknown[]): Promise<void> => {
    await lab.done(leader.actions.run(...args));
    await lab.clock.advance(100);
  };
  return { ...lab, leader, follower, source, follow, emit };
}

export function topicCases(consensus: Consensus): void {
  describe.for(["client", "node"])("on a %s", (where) => {
    test("a subscription starts without waiting for the feed's poll, and gets only its topic", async () => {
      const { follow, emit, clock } = await startCounters(consensus, where);
      const first = follow("a");
      await clock.advance(300);
      await emit("b");
      const [second, plain] = [follow("b"), follow("b", {})];
      await clock.advance(100);
      await emit("b", "hello");
      expect([first, second, plain]).toEqual([
        [{ gap: 0 }],
        [{ gap: 1 }, "hello"],
        [{ gap: undefined }, "hello"],
      ]);
    });

    test("an event is the value at the time of emit, and each listener has its own copy", async () => {
      const { follow, leader, done, clock } = await startCounters(consensus, where);
      const [first, second] = [follow("a"), follow("a")];
      await clock.advance(100);
      await done(leader.actions.buy("a"));
      await clock.advance(100);
      expect(first[1]).toEqual({ items: ["soup"] });
      expect(second[1]).not.toBe(first[1]);
    });

    test("identical subscriptions share one run of their query, and each has its own result", async () => {
      const runs: string[] = [];
      const counts = (state: any, label: string) => (runs.push(label), [...state.counts]);
      const { follow, emit, clock } = await startCounters(consensus, where, {
        queries: { counts },
      });
      await emit("a");
      const subscribeAll = (label: string) =>
        Array.from({ length: 200 }, () => follow("a", { query: "counts", args: [label] }));
      const all = [...subscribeAll("x"), ...subscribeAll("y")];
      await clock.advance(100);
      await emit("a", "hello");
      expect(runs).toEqual(["x", "y"]);
      expect(all).toEqual(all.map(() => [{ gap: [["a", 1]] }, "hello"]));
      expect(new Set(all.map(([first]: any) => first.gap)).size).toBe(400);
    });

    test.for([
      ["broken", "no such room"],
      ["missing", 'the definition has no query "missing"'],
    ])("the query %s ends only its own subscription, with the cause", async ([query, message]) => {
      const { follow, emit, clock } = await startCounters(consensus, where);
      const [failed, other] = [follow("a", { query }), follow("a")];
      await clock.advance(500);
      await emit("a");
      expect(failed).toMatchObject([{ message }]);
      expect(other).toEqual([{ gap: 0 }, 1]);
    });

    test.for(["throws", "rejects"])(
      "a listener that %s is named once, and every listener gets the next event",
      async (how) => {
        const { source, follow, emit, clock, warnings } = await startCounters(consensus, where);
        let calls = 0;
        const fail = (): void => {
          throw new Error(`bug ${++calls}`);
        };
        subscribe(source, "a", how === "throws" ? fail : async () => fail());
        const other = follow("a");
        await clock.advance(100);
        await emit("a");
        expect([calls, other]).toEqual([2, [{ gap: 0 }, 1]]);
        expect(warnings("QUORATE_TOPIC_LISTENER")).toEqual([
          'a listener of the topic "a" threw: bug 1',
        ]);
      },
    );

    test("onConnection reports the loss of the majority", async () => {
      const { follow, follower, kill, clock } = await startCounters(consensus, where);
      const statuses: unknown[] = [];
      follow("a", { onConnection: (status: unknown) => statuses.push(status) });
      await clock.advance(100);
      for (const address of [A, B, C]) if (address !== follower.address) await kill(address);
      await clock.advance(15_000);
      expect(statuses).toMatchObject([{ isConnected: false }]);
    });

    test("a busy topic causes no gap in a quiet one", async () => {
      const { follow, emit, clock } = await startCounters(consensus, where);
      const quiet = follow("quiet");
      await clock.advance(100);
      for (let call = 0; call < 8; call++) await emit("busy", "x".repeat(1_000), 1_500);
      await emit("quiet");
      expect(quiet).toEqual([{ gap: 0 }, 1]);
    });

    test("every one of more subscriptions than run their queries at once gets its result", async () => {
      const { follow, emit, clock } = await startCounters(consensus, where);
      await emit("a");
      const all = Array.from({ length: 200 }, () => follow("a"));
      await clock.advance(500);
      expect(all).toEqual(all.map(() => [{ gap: 1 }]));
    });

    test("subscriptions and topics are limited, and end with a stop", async () => {
      const { source, done } = await startCounters(consensus, where);
      const add = (topic: string) => subscribe(source, topic, () => {});
      expect(() => add("é".repeat(101))).toThrow("the topic takes 202 bytes");
      for (let topic = 0; topic < 50_000; topic++) add(`${topic}`);
      expect(() => add("new")).toThrow("50000 topics are already followed");
      const ends = Array.from({ length: 50_000 }, () => add("0"));
      expect(() => add("0")).toThrow("100000 subscriptions are already followed");
      ends[0]!();
      add("0");
      await done(source.stop());
      expect(() => add("0")).toThrow(expect.objectContaining({ code: "stopped" }));
    });
  });

  test.for([
    ["is removed", [{ gap: 0 }, { code: "stopped", message: expect.stringContaining("removed") }]],
    ["leaves", [{ gap: 0 }]],
    ["is stopped", [{ gap: 0 }]],
  ] as const)(
    "a subscription on a node that %s has an error only if its program did not end it",
    async ([how, expected]) => {
      const { follow, leader, follower, done, clock } = await startCounters(consensus, "node");
      const updates = follow("a");
      await clock.advance(100);
      if (how === "is removed") await done(leader.remove(follower.address));
      else await done(how === "leaves" ? follower.leave() : follower.stop());
      await clock.advance(10_000);
      expect(updates).toMatchObject(expected);
    },
  );

  test("a client continues on another node without a gap, with more topics than fit in a call", async () => {
    const serveClients = { maxRequestBytes: 256 * 1024 };
    const lab = await startCounters(consensus, "client", { serveClients });
    for (let topic = 0; topic < 2_000; topic++) lab.follow(`${topic}`.padEnd(200), {});
    const updates = lab.follow("a");
    await lab.clock.advance(300);
    for (const address of [A, B, C]) {
      const node = await lab.start(address);
      await lab.done(node.actions.run("a", address));
      await lab.clock.advance(500);
    }
    expect(updates).toEqual([{ gap: 0 }, A, B, C]);
  });

  test.for([
    { calls: 3, expected: 1 + 3 * 1_500 + 1 },
    { calls: 8, expected: undefined },
  ])(
    "a client that is $calls large calls behind gets a gap only beyond the history",
    async ({ calls, expected }) => {
      const { follow, emit, clock, replyDelaysMs, leader } = await startCounters(
        consensus,
        "client",
      );
      const updates = follow("a");
      await clock.advance(100);
      replyDelaysMs.set(leader.address, 2_000);
      await emit("a");
      replyDelaysMs.clear();
      for (let call = 0; call < calls; call++) await emit("a", "x".repeat(1_000), 1_500);
      await clock.advance(3_000);
      if (expected) expect(updates).toHaveLength(expected);
      else expect(updates).toEqual([{ gap: 0 }, 1, { gap: 1 + calls * 1_500 }]);
    },
  );

  test("the events of a topic no longer cross the connection after its last subscription", async () => {
    const { source, follow, emit, clock, replies } = await startCounters(consensus, "client");
    follow("a");
    const unsubscribe = subscribe(source, "b", () => {});
    await clock.advance(100);
    unsubscribe();
    await emit("a");
    await emit("b", "secret");
    expect(replies.filter((reply) => Buffer.from(reply).includes("secret"))).toEqual([]);
  });

  test("a missing query ends its subscription although the client's other requests succeed", async () => {
    const { follow, leader, clock } = await startCounters(consensus, "client");
    follow("busy");
    const updates = follow("a", { query: "missing" });
    const calls: Promise<unknown>[] = [];
    while (calls.length < 400) {
      calls.push(leader.actions.run("busy"));
      await clock.advance(5);
    }
    expect(updates).toMatchObject([{ message: 'the definition has no query "missing"' }]);
    await clock.until(Promise.all(calls));
  });

  test("onConnection reports an outage and its end, before the missed events", async () => {
    const { follow, emit, clock, network } = await startCounters(consensus, "client");
    const onConnection = ({ isConnected }: any): number => updates.push(isConnected);
    const updates = follow("a", { onConnection });
    await clock.advance(100);
    for (const address of [A, B, C]) network.partition(address, "client-1");
    await emit("a", "missed");
    await clock.advance(15_000);
    network.heal();
    await clock.advance(3_000);
    expect(updates).toEqual([{ gap: undefined }, false, true, "missed"]);
  });

  test.for([
    ["not-storable", (context: any) => context.emit("a", { run() {} })],
    ["invalid-option", (context: any) => context.emit("", 1)],
    ["too-large", (context: any) => [1, 2].map(() => context.emit("a", "x".repeat(1_100_000)))],
  ] as const)("an emit that is %s rolls the call back", async ([code, emit]) => {
    const run = function (this: any, state: any): void {
      state.counts.set("a", 1);
      this.emit("a", "first");
      emit(this);
    };
    const lab = await startCounters(consensus, "client", { actions: { run } });
    const updates = lab.follow("a");
    await lab.clock.advance(100);
    await expect(lab.emit()).rejects.toMatchObject({ code });
    const later = lab.follow("a");
    await lab.clock.advance(100);
    expect([updates, later]).toEqual([[{ gap: 0 }], [{ gap: 0 }]]);
  });

  test("without events in the definition, emit and subscribe name that property", async () => {
    const lab = await startCounters(consensus, "client", { events: undefined } as Options);
    const updates = lab.follow("a");
    await lab.clock.advance(500);
    expect(updates).toMatchObject([
      { message: expect.stringContaining("the definition has no events") },
    ]);
    await expect(lab.emit("a")).rejects.toThrow("needs the property events");
    expect(() => subscribe(lab.leader, "a", () => {})).toThrow("whose definition has events");
  });

  test("a client's subscription waits for a node whose code declares events", async () => {
    const lab = await startCounters(consensus, "client");
    const run = (state: any, topic: string): void => void state.counts.set(topic, 1);
    const old = { events: undefined, actions: { run, buy: run } } as Options;
    for (const address of [A, B, C])
      if (address !== lab.follower.address) await lab.start(address, old);
    const updates = lab.follow("a");
    await lab.clock.advance(2_000);
    await lab.done(lab.follower.actions.run("a"));
    await lab.clock.advance(100);
    expect(updates).toEqual([{ gap: 0 }, 1]);
  });

  test("a change by another version of an action is a gap, and one by the same version is not", async () => {
    const run = function (this: any, state: any): void {
      this.emit("a", ++state.soup);
    };
    const emitting = function (this: any, state: any): void {
      this.emit("a", --state.soup);
    };
    const silent = (state: any): void => void state.soup--;
    const queries = { soup: (state: any): number => state.soup };
    const lab = createLab(consensus, { events: {}, queries } as Options);
    const nodes = await lab.startAll({ actions: { run, buy: silent } });
    const { address } = nodes.find((node) => !node.status().isLeader)!;
    const node = await lab.start(address, { actions: { run, buy: emitting } });
    const updates: unknown[] = [];
    const listener = (update: any): void =>
      void updates.push(update.event ?? { gap: update.result });
    subscribe(node as any, "a", listener, { query: "soup" } as never);
    for (const action of ["run", "buy", "run"] as const) {
      await lab.clock.advance(1_000);
      await lab.done(node.actions[action]());
    }
    await lab.clock.advance(1_000);
    expect(updates).toEqual([{ gap: 10 }, 11, { gap: 10 }, 11]);
  });

  test("a test cluster's subscriber gets the events of timers", async () => {
    await using cluster = await replicateInMemoryWith(
      consensus,
      defineState({
        state: {},
        events: {} as { readonly rings: number },
        actions: {
          set() {
            this.schedule("alarm", this.now + 60_000, "ring");
          },
          ring() {
            this.emit("alarms", { rings: 1 });
          },
        },
      }),
    );
    const updates: unknown[] = [];
    subscribe(cluster.client, "alarms", (update) => updates.push(update));
    await expect.poll(() => updates).toHaveLength(1);
    await cluster.client.actions.set();
    await cluster.advance(60_000);
    await expect.poll(() => updates[1]).toMatchObject({ kind: "event", event: { rings: 1 } });
  });
}

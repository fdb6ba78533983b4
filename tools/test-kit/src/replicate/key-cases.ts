import type { Consensus } from "@quorate/replication/member";
import { withIdempotencyKey, withSignal } from "@quorate/replication/replicate";
import { expect, test } from "vitest";
import { A, B, buy, C, createLab, D, PEERS, second, SoldOut, soupOf } from "./lab.ts";

const keyed = (source: { actions: object }, key: string): any =>
  withIdempotencyKey(source, key).actions;

export function keyCases(consensus: Consensus): void {
  test("calls with one key run once, also if all nodes and a client make them at once", async () => {
    const { startAll, connect, done, clock } = createLab(consensus, { serveClients: true });
    const nodes = await startAll();
    const client = await connect();
    const actions: string[] = [];
    nodes[0].onChange(({ kind }) => actions.push(kind), { eachAction: true });
    const callers = [...nodes, ...nodes, client, withSignal(client, new AbortController().signal)];
    const results = await done(Promise.all(callers.map((caller) => keyed(caller, "k").buy(3))));
    expect(results).toEqual(callers.map(() => 7));
    expect(await done(keyed(client, "other").buy(3))).toBe(4);
    await clock.advance(1_000);
    expect(actions).toEqual(["gap", "action", "action"]);
  });

  test("a key is rejected with other arguments or another action, which do not run", async () => {
    let runs = 0;
    const run = (): never => {
      throw new SoldOut(`run ${++runs}`);
    };
    const lab = createLab(consensus, { actions: { buy, run }, serveClients: true });
    const nodes = await lab.startAll();
    await lab.done(keyed(nodes[0], "k").buy(1));
    for (const caller of [...nodes, await lab.connect()]) {
      const calls = [
        keyed(caller, "k").buy(2),
        keyed(caller, "k").run(1),
        keyed(caller, "k").buy(1),
      ];
      const reason = { code: "key-reused", mayHaveBeenApplied: false };
      const expected = [{ reason }, { reason }, { value: 9 }];
      expect(await lab.done(Promise.allSettled(calls))).toMatchObject(expected);
    }
    expect(runs).toBe(0);
  });

  test("a repeat gets its own copy of the first result, although the action changed its arguments", async () => {
    const run = (state: any, order: { items: Set<string> }): object => {
      order.items.add(`soup ${buy(state, 1)}`);
      return { order, bytes: Buffer.of(0, 200, 255), text: "\ud800é" };
    };
    const { startAll, done } = createLab(consensus, { actions: { run } });
    const order = { items: new Set(["soup 9"]) };
    for (const node of await startAll()) {
      const result: any = await done(keyed(node, "k").run({ items: new Set() }));
      expect(result).toEqual({ order, bytes: Buffer.of(0, 200, 255), text: "\ud800é" });
      result.order.items.clear();
    }
  });

  test.each([
    ["throws", () => buy({ soup: 0 }, 1), { message: "sold out" }],
    ["returns a class instance", () => new SoldOut(), { code: "not-storable" }],
    ["returns over 1 MiB", () => new Uint8Array(2 ** 20), { code: "too-large" }],
  ])("a call that %s is rolled back, and leaves its key free", async (_, finish, error) => {
    const run = (state: any): unknown => (buy(state, 1), finish());
    const { startAll, done } = createLab(consensus, { actions: { buy, run } });
    const nodes = await startAll();
    for (const node of nodes)
      await expect(done(keyed(node, "k").run())).rejects.toMatchObject(error);
    expect(await done(keyed(nodes[0], "k").buy(1))).toBe(9);
  });

  test("keys survive a crash, a snapshot, a migration, and a restore into a newer version", async () => {
    const { start, startAll, kill, done, disks } = createLab(consensus);
    const [first] = await startAll();
    await done(keyed(first, "k").buy(1));
    await done(first.backup("/backup"));
    for (const address of PEERS) await kill(address);
    for (const options of [{}, {}, second])
      for (const node of await startAll(options))
        expect(await done(keyed(node, "k").buy(1))).toBe(9);
    disks.set(D, disks.get(A)!);
    const restored = await start(D, { ...second, peers: [], directory: "/restored" });
    await done(restored.restore("/backup"));
    expect(await done(keyed(restored, "k").buy(1))).toBe(9);
    expect(await done(restored.actions.buy(1))).toBe(8);
  });

  test("a key is free after its retention, and an idle cluster removes it", async () => {
    const { startAll, done, clock } = createLab(consensus, { keyRetentionMs: 2_000 });
    const nodes = await startAll();
    const counts = (): number[] => nodes.map((node) => node.metrics().idempotencyKeys);
    await done(keyed(nodes[0], "k").buy(1));
    await clock.advance(1_800);
    expect(await done(keyed(nodes[1], "k").buy(1))).toBe(9);
    await clock.advance(200);
    expect(await done(keyed(nodes[2], "k").buy(2))).toBe(7);
    await clock.advance(1_000);
    expect(counts()).toEqual([1, 1, 1]);
    await clock.advance(12_000);
    expect(counts()).toEqual([0, 0, 0]);
  });

  test("keys count toward the quota until they expire, and a full state serves repeats and deletes", async () => {
    const run = (state: any): unknown => void state.ids.pop();
    const limits = { quotaBytes: 10_000, keyRetentionMs: 60_000 };
    const state = { soup: 100, ids: [1] };
    const lab = createLab(consensus, { ...limits, peers: [], state, actions: { buy, run } });
    const node = await lab.start(A);
    const calls = Array.from({ length: 99 }, (_, at) => keyed(node, `${at}`).buy(1));
    const last = (await lab.done(Promise.allSettled(calls))).at(-1);
    expect(last).toMatchObject({ reason: { code: "no-space" } });
    expect(await lab.done(keyed(node, "0").buy(1))).toBe(99);
    await lab.done(keyed(node, "delete").run());
    await expect(lab.done(keyed(node, "new").buy(0))).rejects.toMatchObject({ code: "no-space" });
    await lab.clock.advance(71_000);
    await lab.done(keyed(node, "new").buy(0));
  });

  test("the first key works while a member is down", async () => {
    const { start, startAll, kill, done } = createLab(consensus);
    await startAll();
    await kill(C);
    const restarted = await start(B);
    expect(await done(keyed(restarted, "k").buy(1))).toBe(9);
    expect(await done(restarted.read(soupOf))).toBe(9);
  });

  test("an invalid key or source throws", async () => {
    const node = await createLab(consensus, { peers: [] }).start(A);
    const error = expect.objectContaining({ code: "invalid-option" });
    for (const key of ["", "k".repeat(256), undefined, 7])
      expect(() => keyed(node, key as string)).toThrow(error);
    expect(() => keyed({ actions: {} }, "k")).toThrow(error);
  });
}

import type { Consensus } from "@quorate/replication/member";
import { pause } from "@quorate/runtime";
import { expect, test } from "vitest";
import { createLab, type Node, type Options, PEERS } from "./lab.ts";

const FILE_BYTES = 200_000;

interface Proposal {
  readonly node: string;
  readonly kind: string;
  readonly bytes: number;
}

interface Hooks {
  beforePart?: (number: number) => Promise<"lost" | void> | "lost" | void;
}

function withResolvers(): { promise: Promise<void>; resolve: () => void } {
  let resolve!: () => void;
  return { promise: new Promise((done) => (resolve = done)), resolve };
}

/** Each sale of a release earns its `price`. */
function shop(price: number, more: Options = {}): Options {
  const buy = (state: any): void => void (state.revenue += price);
  const store = (state: any, id: number): void => {
    state.files.set(id, new Uint8Array(FILE_BYTES).fill(id));
  };
  return {
    state: { files: new Map(), revenue: 0 },
    actions: { buy, run: store },
    timeoutMs: 60_000,
    ...more,
  };
}

const MIGRATES: Options = { version: 2, migrate: (old: any) => ({ ...old, isMigrated: true }) };

const BACKUP = "/backup";

/**
 * Starts three nodes with `files` files, and records the steps of transfers that they propose.
 *
 * @param place With `BACKUP`, the files are in a backup on each node instead of the state.
 */
async function startShop(consensus: Consensus, files: number, place?: typeof BACKUP) {
  const proposals: Proposal[] = [];
  const hooks: Hooks = {};
  let parts = 0;
  const createNode: Consensus["createNode"] = (options, dependencies) => {
    const node = consensus.createNode(options, dependencies);
    const propose = node.propose.bind(node);
    node.propose = async (command, ...rest) => {
      const head = Buffer.from(command.subarray(0, 40));
      const kind = ["begin", "part", "abort"].find((name) => head.includes(name));
      if (!kind || !rest[0]?.forward) return propose(command, ...rest);
      proposals.push({ node: node.status().nodeId, kind, bytes: command.length });
      const fate = command.length > FILE_BYTES ? await hooks.beforePart?.(++parts) : undefined;
      return fate === "lost" ? { kind: "unknown", reason: "timeout" } : propose(command, ...rest);
    };
    return node;
  };
  const lab = createLab({ ...consensus, createNode });
  for (const address of place ? PEERS : []) {
    const alone = await lab.start(address, shop(1, { directory: "/alone", peers: [] }));
    for (let id = 0; id < files; id++) await lab.done(alone.actions.run(id));
    await lab.done(alone.backup(BACKUP).then(() => alone.stop()));
  }
  const nodes = await lab.startAll(shop(1));
  const leader = nodes.find((node) => node.status().isLeader)!;
  if (!place) for (let id = 0; id < files; id++) await lab.done(leader.actions.run(id));
  await lab.clock.advance(1_000);
  proposals.length = 0;

  const load = { revenue: 0, isOver: false, lastSaleMs: lab.clock.now(), longestPauseMs: 0 };
  const loops: Promise<void>[] = [];
  const sell = async (node: Node, price: number): Promise<void> => {
    while (!load.isOver && node.health().isAlive) {
      await node.actions.buy().then(
        () => {
          load.revenue += price;
          load.longestPauseMs = Math.max(load.longestPauseMs, lab.clock.now() - load.lastSaleMs);
          load.lastSaleMs = lab.clock.now();
        },
        (error) => expect(["unavailable", "version-mismatch", "stopped"]).toContain(error.code),
      );
      await pause(lab.clock, 5);
    }
  };
  return {
    ...lab,
    proposals,
    hooks,
    load,
    leader,
    followers: nodes.filter((node) => node !== leader),
    /** The number of times that the state has gone through the log. */
    copies: (): number =>
      Math.round(proposals.reduce((sum, { bytes }) => sum + bytes, 0) / (files * FILE_BYTES)),
    sell: (node: Node, price: number): void => void loops.push(sell(node, price)),
    /** Ends the load, and expects every sale and file on each of the nodes. */
    async expectState(all: readonly Node[]): Promise<void> {
      load.isOver = true;
      await lab.done(Promise.all(loops));
      const summary = ({ revenue, files: stored }: any): unknown => ({
        revenue,
        files: [...stored].filter(([id, bytes]) => bytes.at(-1) === id).length,
      });
      for (const node of all) {
        expect(await lab.done(node.read(summary))).toEqual({ revenue: load.revenue, files });
      }
    },
  };
}

export function transferCases(consensus: Consensus): void {
  test.each([
    { change: "a migration and another effect", price: 2, options: MIGRATES, copies: 1 },
    { change: "a migration", price: 1, options: MIGRATES, copies: 1 },
    { change: "another effect", price: 2, options: { version: 2 }, copies: 0 },
  ])(
    "a version with $change sends $copies copies through the log, and its first node none",
    async ({ price, options, copies }) => {
      const lab = await startShop(consensus, 8);
      lab.sell(lab.leader, 1);
      const upgraded: Node[] = [];
      for (const { address } of [...lab.followers, lab.leader]) {
        upgraded.push(await lab.start(address, shop(price, options)));
        lab.sell(upgraded.at(-1)!, price);
        await lab.clock.advance(2_000);
        expect(upgraded.map((node) => node.health().isCaughtUp)).not.toContain(false);
        expect(lab.proposals.length > 0).toBe(upgraded.length > 1);
      }
      await lab.expectState(upgraded);
      expect(lab.copies()).toBe(copies);
    },
  );

  test.each([
    [true, 3_000],
    [false, 3_000],
    [true, 60_000],
    [false, 60_000],
  ])(
    "a stopping sender leaves no transfer open (leader: %s, %i ms per part)",
    async (isLeader, ms) => {
      const lab = await startShop(consensus, 1, BACKUP);
      const [sender, other] = isLeader ? [lab.leader, lab.followers[0]!] : lab.followers;
      lab.hooks.beforePart = () => pause(lab.clock, ms);
      void Promise.allSettled([sender!.restore(BACKUP)]);
      await lab.clock.advance(300);
      expect(other!.explain().join()).toContain("suspended");
      const startMs = lab.clock.now();
      await lab.done(sender!.stop());
      await lab.done(other!.actions.buy());
      expect(lab.clock.now() - startMs).toBeLessThan(Math.min(ms, 7_000) + 1_500);
    },
  );

  test("a node that restarts during a copy completes it from its snapshot", async () => {
    const lab = await startShop(consensus, 8, BACKUP);
    const { promise: hasRestarted, resolve: restarted } = withResolvers();
    const sent = { parts: 0 };
    lab.hooks.beforePart = (number) => ((sent.parts = number) > 5 ? hasRestarted : undefined);
    const restoring = lab.leader.restore(BACKUP);
    while (sent.parts <= 5) await lab.clock.advance(50);
    await lab.clock.advance(100);
    const follower = await lab.start(lab.followers[0]!.address, shop(1));
    restarted();
    await lab.done(restoring);
    await lab.expectState([follower]);
    expect(lab.errors).toEqual([]);
  });

  test("a snapshot that falls due during a copy waits for its end", async () => {
    const lab = await startShop(consensus, 8, BACKUP);
    const log = { snapshotAfterBytes: 3 * FILE_BYTES, snapshotAfterPercent: 0 };
    const node = await lab.start(lab.followers[0]!.address, shop(1, { log }));
    const snapshots = (): number => node.metrics().snapshotsTaken;
    const counts: number[] = [];
    lab.hooks.beforePart = async () => {
      await pause(lab.clock, 1_000);
      counts.push(snapshots());
    };
    await lab.done(lab.leader.restore(BACKUP));
    await lab.clock.advance(100);
    expect(new Set(counts.slice(1))).toEqual(new Set([snapshots() - 1]));
  });

  test("nothing of an abandoned copy remains in the next", async () => {
    const lab = await startShop(consensus, 8, BACKUP);
    const [sender, other] = lab.followers as [Node, Node];
    const sent = { parts: 0 };
    lab.hooks.beforePart = (number) => ((sent.parts = number) > 5 ? "lost" : undefined);
    sender.restore(BACKUP).catch(() => {});
    while (sent.parts <= 5) await lab.clock.advance(50);
    await lab.kill(sender.address);
    delete lab.hooks.beforePart;
    await lab.done(other.restore(BACKUP));
    await lab.expectState([lab.leader, other]);
  });

  test("during a migration, an upgraded node does not refer callers to the old ones", async () => {
    const lab = await startShop(consensus, 4);
    lab.hooks.beforePart = () => pause(lab.clock, 1_000);
    const upgraded: Node[] = [];
    for (const { address } of lab.followers)
      upgraded.push(await lab.start(address, shop(1, MIGRATES)));
    await lab.clock.advance(1_000);
    expect(upgraded[0]!.explain()).toEqual([
      "calls wait while the state is migrated from version 1 to 2",
    ]);
  });

  test("a version without migrate can cancel the last timer", async () => {
    const lab = createLab(consensus);
    const setUpTimers: Options["setUpTimers"] = (timers, _state, fromVersion) =>
      fromVersion === 0
        ? timers.schedule("sale", timers.now + 1e9, "buy")
        : void timers.cancel("sale");
    await lab.startAll(shop(1, { setUpTimers }));
    for (const node of await lab.startAll(shop(1, { version: 2, setUpTimers })))
      expect(await lab.done(node.timers.list())).toEqual([]);
  });

  test("setUpTimers can read the frozen objects that a migration returns", async () => {
    const lab = await startShop(consensus, 0);
    const settings = Object.freeze({ sales: Object.freeze([{ atMs: 1e15 }]) });
    const [node] = await lab.startAll(
      shop(1, {
        version: 2,
        migrate: (old) => ({ ...old, settings }),
        setUpTimers: (timers, state) =>
          timers.schedule("sale", state.settings?.sales[0].atMs ?? 1e14, "buy"),
      }),
    );
    expect(await lab.done(node.timers.list())).toMatchObject([{ atMs: 1e15 }]);
  });

  test.each([
    { delayMs: 100, widest: 32 },
    { delayMs: 2_000, widest: 1 },
  ])("up to $widest parts are in flight if each takes $delayMs ms", async ({ delayMs, widest }) => {
    const lab = await startShop(consensus, widest > 1 ? 60 : 4, BACKUP);
    const inFlight = { now: 0, most: 0 };
    lab.hooks.beforePart = async () => {
      inFlight.most = Math.max(inFlight.most, ++inFlight.now);
      await pause(lab.clock, delayMs);
      inFlight.now--;
    };
    await lab.done(lab.followers[0]!.restore(BACKUP));
    expect([inFlight.most, lab.copies()]).toEqual([widest, 1]);
    await lab.expectState(lab.followers);
  });

  test("a copy resumes after parts that were lost or overtaken", async () => {
    const lab = await startShop(consensus, 20, BACKUP);
    lab.hooks.beforePart = (number) =>
      number % 7 === 0 ? "lost" : pause(lab.clock, number % 5 === 0 ? 30 : 0);
    await lab.done(lab.followers[0]!.restore(BACKUP));
    expect(lab.proposals.filter(({ kind }) => kind === "begin")).toHaveLength(1);
    await lab.expectState([lab.leader, ...lab.followers]);
  });

  test("a member that returns during a long copy does not abort it", async () => {
    const lab = await startShop(consensus, 12, BACKUP);
    const absent = lab.followers[0]!.address;
    lab.hooks.beforePart = (number) => {
      if (number === 2) lab.isolate(absent);
      if (number === 9) lab.heal();
      return pause(lab.clock, 2_000);
    };
    await lab.done(lab.leader.restore(BACKUP));
    expect(lab.proposals.filter(({ kind }) => kind === "abort")).toEqual([]);
    await lab.expectState(lab.followers);
  });

  test.each([
    ["a function", { list: [() => {}] }, "the result of migrate.list[0] is a function"],
    ["an instance", { at: new URL("http://a") }, "an instance of URL"],
    ["an object as a key", { map: new Map([[{}, 1]]) }, "cannot have an object"],
    ["an object in a Set", { set: new Set([[]]) }, "cannot have an object"],
    [
      "a getter",
      {
        get total() {
          return 1;
        },
      },
      "is a getter",
    ],
    ["a Date", new Date(0), "must be an object"],
    ["nothing", undefined, "must be an object"],
  ])("a migration that returns %s fails its trial with the cause", async (_, result, cause) => {
    const lab = await startShop(consensus, 0);
    const options = shop(1, { version: 2, migrate: () => result });
    const node = await lab.start(lab.followers[0]!.address, options);
    await lab.clock.advance(1_000);
    expect(node.explain()[0]).toContain(cause);
  });

  test("a trial that changes its argument leaves the state as it is", async () => {
    const lab = await startShop(consensus, 8);
    const migrate = (old: any): unknown => Object.assign(old, { revenue: old.revenue + 100 });
    const upgraded: Node[] = [];
    for (const { address } of lab.followers) {
      upgraded.push(await lab.start(address, shop(1, { version: 2, migrate })));
      await lab.clock.advance(1_000);
    }
    expect(await lab.done(upgraded[0]!.read((state) => state.revenue))).toBe(100);
  });
}

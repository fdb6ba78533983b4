import type { Consensus } from "@quorate/replication/member";
import type { Actions } from "@quorate/replication/replicate";
import { expect, test } from "vitest";
import { booking, expiredSeats, HOLD_MS } from "./booking.ts";
import { A, B, C, createLab, D, type Options } from "./lab.ts";

const bookingActions: Actions<any> = booking.actions;
const renamed: Options = {
  version: 2,
  actions: { hold: bookingActions["hold"], release: bookingActions["expire"] },
  migrate: (state: any) => state,
};

export function timerCases(consensus: Consensus): void {
  const createBooking = () => createLab<typeof booking.actions>(consensus, booking);

  test("a timer runs once on every replica, not before its time, and the earliest first", async () => {
    const { startAll, done, clock, errors } = createBooking();
    const nodes = await startAll();
    const dueMs = await done(
      Promise.all([
        nodes[0].actions.hold("late", "ada", 2_000),
        nodes[1].actions.hold("early", "bob", 1_000),
      ]),
    );
    await clock.advance(900);
    expect(nodes[2].readLocal(expiredSeats)).toEqual([]);
    await clock.advance(5_000);
    for (const node of nodes) expect(node.readLocal(expiredSeats)).toEqual(["early", "late"]);
    const [, [, lateMs]] = nodes[0].readLocal((state) => state.expired);
    expect(lateMs).toBeGreaterThanOrEqual(dueMs[0]);
    expect([errors, nodes[0].metrics().timers]).toEqual([[], 0]);
  });

  test("timers with the same time run in the order in which they were scheduled", async () => {
    const { startAll, done, clock } = createBooking();
    const [node] = await startAll();
    const seats = ["1", "2", "3", "4", "5", "6", "2"];
    await done(Promise.all(seats.map((seat) => node.actions.hold(seat, "ada"))));
    await startAll();
    await clock.advance(2 * HOLD_MS);
    const [restarted] = await startAll();
    expect(restarted.readLocal(expiredSeats)).toEqual(["1", "3", "4", "5", "6", "2"]);
  });

  test("after an outage, a repeating timer catches up before a later timer runs", async () => {
    const actions: Actions<any> = {
      open() {
        this.schedule("drop", this.now + 10, "drop", this.now + 10);
        this.schedule("close", this.now + 5_005, "close");
      },
      drop(state, atMs: number) {
        if (--state.price > 0) this.schedule("drop", atMs + 10, "drop", atMs + 10);
      },
      close: (state) => void (state.soldFor = state.price),
    };
    const lab = createLab<{ open(): void }>(consensus, { state: { price: 600 }, actions });
    const nodes = await lab.startAll();
    await lab.done(nodes[0].actions.open());
    await lab.done(Promise.all(nodes.map((node) => node.stop())));
    await lab.clock.advance(60_000);
    const [node] = await lab.startAll();
    await lab.clock.advance(15_000);
    expect(node.readLocal((state) => state)).toEqual({ price: 0, soldFor: 100 });
  });

  test("a timer can be replaced and cancelled, but not by an action that throws", async () => {
    const { startAll, done, clock } = createBooking();
    const [a] = await startAll();
    for (const seat of ["kept", "postponed", "bought"]) await done(a.actions.hold(seat, "ada"));
    await expect(done(a.actions.hold("kept", "bob", 1e9))).rejects.toThrow("kept");
    await done(a.actions.hold("postponed", "ada", 1e9));
    expect(await done(Promise.all([a.actions.buy("bought"), a.actions.buy("bought")]))).toEqual([
      true,
      false,
    ]);
    await clock.advance(2 * HOLD_MS);
    expect([a.readLocal(expiredSeats), a.metrics().timers]).toEqual([["kept"], 1]);
  });

  test("a timer whose action throws is not repeated but reported, and the others run", async () => {
    const { startAll, done, clock, warnings } = createBooking();
    const [a] = await startAll();
    await done(Promise.all(["broken", "sound"].map((seat) => a.actions.hold(seat, "ada"))));
    await clock.advance(3 * HOLD_MS);
    expect([a.readLocal(expiredSeats), a.metrics().timers]).toEqual([["sound"], 0]);
    expect(warnings("QUORATE_TIMER_FAILED")).toEqual([expect.stringContaining('"broken" threw')]);
  });

  test("failed timers survive a restart, a migration and a backup, until they are rerun", async () => {
    const { startAll, start, done, clock, errors, disks } = createBooking();
    const [a] = await startAll();
    for (const forMs of [0, 0, 1e9]) {
      await done(a.actions.hold("broken", "ada", forMs));
      await clock.advance(200);
    }
    const expire = (state: any, seat: string): number => state.expired.push([seat]);
    const fixed = { version: 2, actions: { expire }, migrate: (state: any) => state };
    const [node] = await startAll(fixed);
    const failed = { name: "broken", args: ["broken"], failure: { error: "RangeError: planned" } };
    expect(await done(node.timers.list({ failed: true }))).toMatchObject([failed, failed]);
    expect(node.explain()).toEqual([expect.stringMatching(/2 timers .*planned.*"broken"/)]);
    await done(node.backup("/backup"));
    const twice = [node.timers.rerun("broken"), node.timers.rerun("broken")];
    expect(await done(Promise.all(twice))).toEqual([true, false]);
    await clock.advance(500);
    expect(node.readLocal(expiredSeats)).toEqual(["broken", "broken"]);
    expect(await done(node.timers.cancel("broken"))).toBe(true);
    expect([await done(node.timers.list()), node.explain(), errors]).toEqual([[], [], []]);

    disks.set(D, disks.get(A)!);
    const restored = await start(D, { ...fixed, peers: [D], directory: "/restored" });
    await done(restored.restore("/backup"));
    expect(restored.metrics()).toMatchObject({ timers: 1, failedTimers: 2 });
    expect(await done(restored.timers.discard("broken"))).toBe(true);
    expect(restored.metrics()).toMatchObject({ timers: 1, failedTimers: 0 });
  });

  test("no failed timer is dropped, and an operator reruns or discards many at once", async () => {
    const { start, done, clock } = createLab(consensus, {
      peers: [],
      state: { isFixed: false, runs: 0 },
      actions: {
        buy: (state: any) => void (state.isFixed = true),
        run(state: any) {
          if (!state.isFixed) throw Object.create(null);
          state.runs++;
        },
      },
      setUpTimers(timers) {
        for (let at = 0; at < 10_002; at++) timers.schedule(`${at % 2}/${at}`, 0, "run");
      },
    });
    const node = await start(A);
    await done(node.ready());
    await clock.advance(500);
    expect(node.metrics()).toMatchObject({ timers: 0, failedTimers: 10_002 });
    expect(await done(node.timers.discardAll({ prefix: "0/" }))).toBe(5_001);
    await done(node.actions.buy());
    expect(await done(node.timers.rerunAll())).toBe(5_001);
    await clock.advance(500);
    expect(node.metrics()).toMatchObject({ timers: 0, failedTimers: 0 });
    expect(node.readLocal((state) => state.runs)).toBe(5_001);
  });

  test("the arguments of all timers of one call are limited, and a larger call has no effect", async () => {
    const actions: Actions<any> = {
      run(_, count: number) {
        const text = "x".repeat(40 * 1024 * 1024);
        for (let at = 0; at < count; at++) this.schedule(`${at}`, this.now + 1e9, "run", text);
      },
    };
    const { start, done } = createLab(consensus, { peers: [], actions });
    const node = await start(A);
    await expect(done(node.actions.run(2))).rejects.toMatchObject({ code: "too-large" });
    expect(node.metrics().timers).toBe(0);
  });

  test("the timers of a new state run, and only a call that changes it prevents a restore", async () => {
    const { start, done, clock, warn } = createBooking();
    for (const directory of ["/used", "/new"]) {
      const node = await start(D, {
        peers: [D],
        directory,
        setUpTimers: (timers) => timers.schedule("first", timers.now, "expire", directory),
      });
      await done(node.ready());
      await clock.advance(200);
      expect(node.readLocal(expiredSeats)).toEqual([directory]);
      if (directory === "/used")
        await done(node.actions.hold("1A", "ada", 9_000).then(() => node.backup("/backup")));
      const outcome = await done(node.restore("/backup").catch((error) => error.code));
      expect(outcome).toBe(directory === "/used" ? "not-empty" : undefined);
    }
    expect(warn).not.toHaveBeenCalled();
  });

  test.each([
    ["with", renamed.migrate],
    ["without", undefined],
  ])("a version %s migrate can rewrite and cancel timers", async (_, migrate) => {
    const { startAll, done } = createBooking();
    const [a] = await startAll();
    for (const seat of ["kept", "cancelled"]) await done(a.actions.hold(seat, "ada", 1e9));
    const nodes = await startAll({
      ...renamed,
      migrate,
      setUpTimers(timers) {
        for (const { name, atMs, args } of timers.list())
          timers.schedule(name, atMs, "release", ...args);
        timers.cancel("cancelled");
      },
    });
    for (const node of nodes)
      expect(await done(node.timers.list())).toMatchObject([{ action: "release", args: ["kept"] }]);
  });

  test.each([
    ["an unknown action", ["t", 1, "missing"], "unknown action"],
    ["a time that is not a number", ["t", Number.NaN, "run"], "the time of the timer"],
    [
      "an argument that cannot be stored",
      ["t", 1, "run", new URL("a:b")],
      "the arguments of the timer",
    ],
  ])("scheduling %s fails the action", async (_name, args, message) => {
    const run = function (this: any): void {
      this.schedule(...args);
    };
    const { startAll, done } = createLab(consensus, { actions: { run } });
    const [a] = await startAll();
    await expect(done(a.actions.run())).rejects.toThrow(message);
  });

  test("timers survive a crash, a restart of all nodes, and a migration", async () => {
    const { startAll, start, kill, done, clock } = createBooking();
    const [a] = await startAll();
    await done(a.actions.hold("first", "ada", 60_000));
    await kill(A);
    await start(A);
    const [, b] = await startAll();
    await done(b.actions.hold("second", "ada", 60_000));
    const nodes = await startAll({ version: 2, migrate: (state: any) => state });
    await clock.advance(90_000);
    for (const node of nodes) expect(node.readLocal(expiredSeats)).toEqual(["first", "second"]);
  });

  test("a version without the action of a pending timer stops its own deployment", async () => {
    const { startAll, start, done, clock, warnings } = createBooking();
    const [a] = await startAll();
    await done(a.actions.hold("seat", "ada", 60_000));
    const c = await start(C, renamed);
    await clock.advance(3_000);
    expect(c.health().isCaughtUp).toBe(false);
    expect(warnings("QUORATE_MIGRATION_FAILED")).toEqual([
      expect.stringContaining('needs the action "expire"'),
    ]);
  });

  test("a timer whose action was removed waits for its return, and is reported", async () => {
    const { startAll, done, clock, warnings } = createBooking();
    const [a] = await startAll();
    await done(a.actions.hold("seat", "ada", 20_000));
    const [without] = await startAll({ ...renamed, version: 1 });
    await clock.advance(30_000);
    expect(without.explain()).toEqual([expect.stringContaining('needs the action "expire"')]);
    expect(warnings("QUORATE_TIMER_FAILED")).toHaveLength(3);
    const [again] = await startAll();
    await clock.advance(5_000);
    expect(again.readLocal(expiredSeats)).toEqual(["seat"]);
  });

  test("a backup has the timers, and those that are overdue run after the restore", async () => {
    const { start, done, clock } = createBooking();
    const original = await start(D, { peers: [D] });
    await done(original.actions.hold("seat", "ada"));
    await done(original.backup("/backup"));
    await done(original.stop());
    await clock.advance(2 * HOLD_MS);
    const restored = await start(D, { peers: [D], directory: "/restored" });
    await done(restored.restore("/backup"));
    await clock.advance(1_000);
    expect(restored.readLocal(expiredSeats)).toEqual(["seat"]);
  });

  test("a timer runs on every replica although their code would schedule different ones", async () => {
    const { startAll, start, done, clock } = createBooking();
    const [a] = await startAll();
    const hold = function (this: any, state: any, seat: string, holder: string): void {
      booking.actions.hold.call(this, state, seat, holder, HOLD_MS + 1);
    };
    const b = await start(B, { actions: { ...booking.actions, hold } });
    await done(b.ready());
    await done(a.actions.hold("seat", "ada"));
    await clock.advance(3 * HOLD_MS);
    for (const node of [a, b]) expect(node.readLocal(expiredSeats)).toEqual(["seat"]);
  });

  test("a backlog of timers runs in full, each once", async () => {
    const { start, done, clock } = createBooking();
    const node = await start(D, { peers: [D] });
    const seats = Array.from({ length: 2_500 }, (_, at) => `seat ${at}`);
    await done(Promise.all(seats.map((seat) => node.actions.hold(seat, "ada"))));
    await clock.advance(HOLD_MS + 500);
    expect(node.readLocal(expiredSeats).toSorted()).toEqual(seats.toSorted());
  });
}

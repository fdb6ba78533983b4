import { Entries } from "../src/core/entries.ts";
import { type Clock, pause } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";
import { describe, expect, it } from "vitest";
import { Ledger } from "../src/compliance/index.ts";
import { Applier } from "../src/driver/write/applier.ts";
import { createEntry } from "../src/core/entry.ts";
import { SessionedStateMachine } from "../src/sessioned-state-machine.ts";

const noop = createEntry(1, "noop");

function applier(
  clock: Clock = new VirtualClock(),
  machine = new Ledger(),
): {
  readonly applier: Applier;
  readonly restored: number[];
} {
  const restored: number[] = [];
  const made = new Applier(new SessionedStateMachine(machine), { index: 10, term: 1 }, clock, {
    applied: () => {},
    restored: ({ index }) => void restored.push(index),
    restoring: () => {},
    caughtUp: () => {},
    failed: (error) => expect.unreachable(String(error)),
  });
  return { applier: made, restored };
}

/** Returns a clock, `busy`, that advances by a millisecond each time it is read. */
function busyClock(): { readonly clock: VirtualClock; readonly busy: Clock } {
  const clock = new VirtualClock();
  let worked = 0;
  const busy: Clock = {
    now: () => clock.now() + worked++,
    setTimer: (ms, callback) => clock.setTimer(ms, callback),
  };
  return { clock, busy };
}

function inBackground(backlog: () => Promise<void> | undefined): Ledger {
  const records = new Map<string, Uint8Array>();
  const durable = {
    backlog,
    batch: <R>(run: () => R): R => run(),
    get: (name: string) => records.get(name),
    set: (name: string, value: Uint8Array) => records.set(name, value),
    startingWith: () => [],
  };
  return Object.assign(new Ledger(), { durable });
}

const state = (): AsyncIterable<Uint8Array> => new SessionedStateMachine(new Ledger()).snapshot();

describe("the applier", () => {
  it("yields between the slow commands of a machine that commits in the background", async () => {
    const { clock, busy } = busyClock();
    const machine = inBackground(() => undefined);
    const { applier: subject } = applier(busy, machine);
    subject.apply(11, Entries.of(Array.from({ length: 100 }, () => noop)));
    expect(subject.last.index).toBeLessThan(40);
    expect(new SessionedStateMachine(machine).position).toEqual(subject.last);
    await clock.advance(10);
    expect(new SessionedStateMachine(machine).position).toEqual({ index: 110, term: 1 });
  });

  it("waits while a durable machine has a backlog", async () => {
    let drained = (): void => {};
    let backlog: Promise<void> | undefined = new Promise((resolve) => (drained = resolve));
    const { applier: subject } = applier(
      undefined,
      inBackground(() => backlog),
    );
    subject.apply(11, Entries.of([noop]));
    subject.apply(12, Entries.of([noop]));
    expect(subject.last.index).toBe(10);
    const waited = backlog;
    backlog = undefined;
    drained();
    await waited;
    expect(subject.last.index).toBe(12);
  });

  it("defers entries until all pending restores have finished", async () => {
    const { applier: subject, restored } = applier();
    subject.restoreBegins();
    subject.restoreBegins();
    subject.apply(31, Entries.of([noop]));
    await subject.restore({ index: 20, term: 1 }, state());
    expect(subject.last.index).toBe(20);
    await subject.restore({ index: 30, term: 1 }, state());
    expect(subject.last.index).toBe(31);
    expect(restored).toEqual([20, 30]);
  });

  it("resumes when a pending restore is no longer needed", async () => {
    const { applier: subject } = applier();
    subject.restoreBegins();
    subject.restoreBegins();
    await subject.restore({ index: 30, term: 1 }, state());
    subject.apply(31, Entries.of([noop]));
    subject.restoreEnds();
    expect(subject.last.index).toBe(31);
  });

  it("rejects entries that would leave a gap", () => {
    const { applier: subject } = applier();
    expect(() => subject.apply(12, Entries.of([noop]))).toThrow(
      "entry 12 would be applied after 10",
    );
    subject.apply(10, Entries.of([noop, noop]));
    expect(subject.last.index).toBe(11);
  });

  it("yields between large entries, and reaches the last", async () => {
    const { clock, busy } = busyClock();
    const { applier: subject } = applier(busy);
    const large = createEntry(1, "noop", new Uint8Array(100_000));
    subject.apply(11, Entries.of(Array.from({ length: 100 }, () => large)));
    expect(subject.last.index).toBeLessThan(60);
    for (let turn = 0; turn < 10; turn++) await clock.advance(1);
    expect(subject.last.index).toBe(110);
  });

  it("applies a long log in turns, and yields to the event loop between them", async () => {
    const { clock, busy } = busyClock();
    const { applier: subject } = applier(busy);
    const entries = Array.from({ length: 10_000 }, () => noop);
    subject.apply(11, Entries.of(entries));
    const afterFirstTurn = subject.last.index;
    expect(afterFirstTurn).toBeLessThan(5_000);
    subject.apply(10_011, Entries.of([noop]));
    expect(subject.last.index).toBe(afterFirstTurn);
    for (let turn = 0; turn < 20; turn++) await clock.advance(1);
    expect(subject.last.index).toBe(10_011);
  });

  it("lets a restore overtake queued entries", async () => {
    const { clock, busy } = busyClock();
    const { applier: subject } = applier(busy);
    subject.apply(11, Entries.of(Array.from({ length: 10_000 }, () => noop)));
    subject.restoreBegins();
    await clock.advance(100);
    expect(subject.last.index).toBeLessThan(5_000);
    await subject.restore({ index: 20_000, term: 1 }, state());
    for (let turn = 0; turn < 20; turn++) await clock.advance(1);
    expect(subject.last.index).toBe(20_000);
  });

  it("applies nothing once it is stopped", async () => {
    const { clock, busy } = busyClock();
    const { applier: subject } = applier(busy);
    subject.apply(11, Entries.of(Array.from({ length: 10_000 }, () => noop)));
    const { index } = subject.last;
    subject.stop();
    await clock.advance(1_000);
    expect(subject.last.index).toBe(index);
  });
});

describe("a snapshot of a machine without concurrentSnapshots", () => {
  const never = (): Promise<never> => new Promise(() => {});
  const live = (snapshot: () => AsyncIterable<Uint8Array>): Ledger =>
    Object.assign(new Ledger(), { concurrentSnapshots: false, snapshot });

  it("defers entries and restores until its last chunk, and reports a long pause", async () => {
    const clock = new VirtualClock();
    const machine = live(async function* () {
      await pause(clock, 3_000, []);
      yield Uint8Array.of(1);
    });
    const { applier: subject } = applier(clock, machine);
    void subject.snapshot(never);
    subject.apply(11, Entries.of([noop]));
    expect(subject.explain()).toEqual([]);
    subject.restoreBegins();
    const restoring = subject.restore({ index: 20, term: 1 }, state());
    await clock.advance(2_000);
    expect(subject.last.index).toBe(10);
    expect(subject.explain().join()).toContain("paused for 2000 ms");
    await clock.advance(4_000);
    await restoring;
    expect(subject.last.index).toBe(20);
    expect(subject.explain()).toEqual([]);
  });

  it("is written in large blocks that a reused buffer cannot change", async () => {
    const machine = live(async function* () {
      const buffer = new Uint8Array(1_000);
      for (let at = 0; at < 600; at++) yield buffer.fill(at);
    });
    const blocks: Uint8Array[] = [];
    await applier(undefined, machine).applier.snapshot(async (chunks) => {
      for await (const chunk of chunks) blocks.push(chunk);
    });
    expect(blocks).toHaveLength(3);
    const body = Buffer.concat(blocks).subarray(-600_000);
    expect(body.every((byte, at) => byte === Math.floor(at / 1_000) % 256)).toBe(true);
  });

  it("closes the generator and resumes applying when the write fails", async () => {
    let isClosed = false;
    const machine = live(async function* () {
      try {
        for (;;) yield new Uint8Array(1 << 20);
      } finally {
        isClosed = true;
      }
    });
    const { applier: subject } = applier(undefined, machine);
    const writing = subject.snapshot(() => Promise.reject(new Error("disk full")));
    subject.apply(11, Entries.of([noop]));
    await expect(writing).rejects.toThrow("disk full");
    expect(isClosed).toBe(true);
    expect(subject.last.index).toBe(11);
  });
});

it("a snapshot of a machine with concurrentSnapshots does not defer entries", () => {
  const { applier: subject } = applier();
  void subject.snapshot(async () => {});
  subject.apply(11, Entries.of([noop]));
  expect(subject.last.index).toBe(11);
});

it.each(["async", "sync", "bound"] as const)(
  "a snapshot from a generator (%s) has no later entry, even with concurrentSnapshots",
  async (kind) => {
    const chunk = () => new Uint8Array(100_000).fill(subject.last.index);
    function* sync() {
      for (let at = 0; at < 5; at++) yield chunk();
    }
    async function* async() {
      yield* sync();
    }
    const snapshot = { sync, async, bound: async.bind(undefined) }[kind];
    const { applier: subject } = applier(undefined, Object.assign(new Ledger(), { snapshot }));
    const blocks: Uint8Array[] = [];
    const writing = subject.snapshot(async (chunks) => {
      for await (const block of chunks) blocks.push(block);
    });
    subject.apply(11, Entries.of([noop]));
    await writing;
    expect([Buffer.concat(blocks).at(-1), subject.last.index]).toEqual([10, 11]);
  },
);

import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { type Applied, SessionedStateMachine } from "../src/sessioned-state-machine.ts";
import type { Committed, DurableState, StateMachine } from "../src/index.ts";
import { encodeLogCommand } from "../src/log-command.ts";

/** The state that survives a crash: the records and applied commands as of the last batch. */
interface Disk {
  readonly records: Map<string, Uint8Array>;
  readonly applied: string[];
}

/** Stores applied commands on a simulated disk, and can crash in the middle of a batch. */
class DiskMachine implements StateMachine {
  disk: Disk;
  readonly durable: DurableState;

  constructor(disk: Disk) {
    this.disk = disk;
    this.durable = {
      batch: (run) => run(),
      flush: async () => {},
      get: (name) => this.disk.records.get(name),
      set: (name, value) => void this.disk.records.set(name, value),
      delete: (name) => void this.disk.records.delete(name),
      startingWith: (prefix) => [...this.disk.records].filter(([name]) => name.startsWith(prefix)),
    };
  }

  apply(entries: readonly Committed[]): Uint8Array[] {
    return entries.map(({ command }) => {
      this.disk.applied.push(Buffer.from(command).toString());
      return Uint8Array.from(Buffer.from(`${this.disk.applied.length}`));
    });
  }

  async *snapshot(): AsyncGenerator<Uint8Array> {
    yield Buffer.from(JSON.stringify(this.disk.applied));
  }

  async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const parts: Uint8Array[] = [];
    for await (const chunk of chunks) parts.push(chunk);
    const applied = JSON.parse(Buffer.concat(parts).toString()) as string[];
    this.disk = { records: new Map(), applied };
  }
}

function copyOf({ records, applied }: Disk): Disk {
  return { records: new Map(records), applied: [...applied] };
}

function empty(): Disk {
  return { records: new Map(), applied: [] };
}

/** One step of a random log: a session opens, a command arrives or is retried, and time passes. */
const step = fc.record({
  kind: fc.constantFrom("open-session", "session", "session", "session", "plain"),
  session: fc.nat(5),
  sequence: fc.integer({ min: 1, max: 6 }),
  answered: fc.nat(3),
  afterMs: fc.nat(40),
});
const log = fc.array(step, { minLength: 1, maxLength: 40, size: "max" }).map((steps) => {
  const opened: number[] = [];
  let timeMs = 0;
  return steps.map((each, at): Committed => {
    const index = at + 1;
    timeMs += each.afterMs;
    const command = Buffer.from(`${each.session}/${each.sequence}`);
    if (each.kind === "open-session") {
      opened.push(index);
      return { index, command: encodeLogCommand({ kind: "open-session", timeMs }) };
    }
    if (each.kind === "plain")
      return { index, command: encodeLogCommand({ kind: "plain", command }) };
    const session = {
      sessionId: opened[each.session % (opened.length || 1)] ?? 99,
      sequence: each.sequence,
      answeredBelow: Math.max(1, each.sequence - each.answered),
    };
    return { index, command: encodeLogCommand({ kind: "session", timeMs, session, command }) };
  });
});

const sessions = { maxSessions: 2, maxResultsPerSession: 3, sessionTtlMs: 100 };

describe("a state machine that keeps its state on disk", () => {
  it("resumes after a crash in any batch, with its sessions and results", async () => {
    await fc.assert(
      fc.property(log, fc.integer({ min: 1, max: 5 }), fc.nat(), (entries, size, crash) => {
        const never = new SessionedStateMachine(new DiskMachine(empty()), sessions);
        let machine = new DiskMachine(empty());
        let node = new SessionedStateMachine(machine, sessions);
        let left = crash % entries.length;
        for (let at = 0; at < entries.length; at += size) {
          const batch = entries.slice(at, at + size);
          const upTo = { index: batch.at(-1)!.index, term: 1 };
          const expected: Applied[] = never.apply(batch, upTo);
          if (left-- === 0) {
            // The batch and all in-memory state are lost, but the log still has the entries.
            const disk = copyOf(machine.disk);
            node.apply(batch, upTo);
            machine = new DiskMachine(disk);
            node = new SessionedStateMachine(machine, sessions);
            expect(node.position?.index ?? 0).toBe(at);
          }
          expect(node.apply(batch, upTo)).toEqual(expected);
          expect(node.position).toEqual(upTo);
        }
        expect(machine.disk.applied).toEqual(never.machine.disk.applied);
        expect(node.sessionCount).toBe(never.sessionCount);
        expect(node.timeMs).toBe(never.timeMs);
      }),
      { numRuns: 500 },
    );
  });

  it("has no position during a restore, and records the snapshot's position afterwards", async () => {
    const other = new SessionedStateMachine(new DiskMachine(empty()));
    other.apply([
      { index: 1, command: encodeLogCommand({ kind: "open-session", timeMs: 5 }) },
      { index: 2, command: encodeLogCommand({ kind: "plain", command: Buffer.from("x") }) },
    ]);
    const machine = new DiskMachine(empty());
    const node = new SessionedStateMachine(machine);
    const restoring = node.restore(other.snapshot(), { index: 2, term: 1 });
    expect(new SessionedStateMachine(new DiskMachine(copyOf(machine.disk))).position).toBe(
      undefined,
    );
    await restoring;
    const again = new SessionedStateMachine(new DiskMachine(copyOf(machine.disk)));
    expect(again.position).toEqual({ index: 2, term: 1 });
    expect(again.sessionCount).toBe(1);
    expect(again.timeMs).toBe(5);
  });

  it.each(["log", "snapshot"])("retains the session limits that it got from a %s", async (from) => {
    const open = (index: number, limits?: typeof sessions): Committed => ({
      index,
      command: encodeLogCommand({
        kind: "open-session",
        timeMs: 0,
        nonce: index,
        ...(limits && { limits }),
      }),
    });
    const upTo = { index: 1, term: 1 };
    const first = new SessionedStateMachine(new DiskMachine(empty()));
    first.apply([open(1, sessions)], upTo);
    const second = new SessionedStateMachine(new DiskMachine(empty()));
    await second.restore(first.snapshot(), upTo);
    const { disk } = (from === "log" ? first : second).machine;
    const restarted = new SessionedStateMachine(new DiskMachine(disk), { maxSessions: 1 });
    restarted.apply([open(2), open(3)], { index: 3, term: 1 });
    expect(restarted.sessionCount).toBe(sessions.maxSessions);
  });

  it("is the only kind of machine that has a position", () => {
    const plain = { apply: () => [], async *snapshot() {}, restore: async () => {} };
    const node = new SessionedStateMachine(plain);
    node.apply([], { index: 3, term: 1 });
    expect(node.position).toBeUndefined();
  });
});

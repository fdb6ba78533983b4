import { describe, expect, it } from "vitest";
import { encodeSettingsEntry } from "../src/command-versions.ts";
import { MemoryEngine } from "../src/engine/memory-engine.ts";
import { KvStateMachine, type Operation, remove, withPrefix } from "../src/index.ts";
import { put, run } from "./machine.ts";

const LOCK = "transactions/locks/key";
const SHARED_LOCK = `${LOCK}\0\0\0branch`;
const CONFLICT = { kind: "refused", code: "conflict" };

const all = (...success: Operation[]): Operation => ({
  kind: "transaction",
  compares: [],
  success,
  failure: [],
});

/** Records the settings with an entry of this command version. */
function record(machine: KvStateMachine, version = 4): KvStateMachine {
  const command = encodeSettingsEntry(machine.settings).fill(version, 4, 5);
  machine.apply([{ index: 1, command }]);
  return machine;
}

function lockedStore(lock = LOCK, version = 4): KvStateMachine {
  const machine = record(new KvStateMachine(), version);
  run(machine, put("key"));
  run(machine, put(lock));
  return machine;
}

async function copyOf(machine: KvStateMachine): Promise<KvStateMachine> {
  const copy = new KvStateMachine();
  await copy.restore(machine.snapshot());
  return copy;
}

describe("a locked key", () => {
  it.each([LOCK, SHARED_LOCK])("rejects every kind of write, without effect (%j)", (lock) => {
    const machine = lockedStore(lock);
    const hash = machine.hash();
    const writes = [
      put("key"),
      remove("key"),
      remove(withPrefix("k")),
      all(put("a"), all(put("key"))),
    ];
    for (const write of writes) expect(run(machine, write)).toEqual(CONFLICT);
    expect(machine.hash()).toBe(hash);
    for (const key of ["ke", "key\0", "keys"]) expect(run(machine, put(key)).kind).toBe("put");
  });

  it("is written by the command that releases its lock, and by any command afterwards", () => {
    const machine = lockedStore();
    expect(run(machine, all(put("key"), remove(LOCK))).kind).toBe("transaction");
    expect(run(machine, put("key")).kind).toBe("put");
  });

  it("stays locked when a command that releases the lock is rolled back", () => {
    const machine = lockedStore();
    run(machine, put("large", "x".repeat(1_000_000)));
    const reads = Array.from({ length: 100 }, (): Operation => ({ kind: "range", key: "large" }));
    expect(run(machine, all(remove(LOCK), ...reads))).toMatchObject({ code: "result-too-large" });
    expect(run(machine, put("key"))).toEqual(CONFLICT);
  });

  it("stays locked in a snapshot", async () => {
    expect(run(await copyOf(lockedStore()), put("key"))).toEqual(CONFLICT);
  });

  it("is deleted when its lease ends", () => {
    const machine = record(new KvStateMachine());
    run(machine, { kind: "grant-lease", lease: 7, ttlSeconds: 5 });
    run(machine, { kind: "put", key: "key", value: "v", lease: 7 });
    run(machine, put(LOCK));
    expect(run(machine, { kind: "revoke-lease", lease: 7 })).toMatchObject({ deleted: 1 });
  });

  it("accepts writes in a log or snapshot of version 3, until an entry of version 4", async () => {
    for (const machine of [lockedStore(LOCK, 3), await copyOf(lockedStore(LOCK, 3))]) {
      expect(run(machine, put("key")).kind).toBe("put");
      expect(run(record(machine), put("key"))).toEqual(CONFLICT);
    }
  });

  it("is not looked up while the store has no lock", () => {
    const engine = new MemoryEngine();
    const machine = record(new KvStateMachine({}, { engine }));
    run(machine, put("key"));
    engine.range = () => expect.unreachable();
    expect(run(machine, put("key")).kind).toBe("put");
  });
});

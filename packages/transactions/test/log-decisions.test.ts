import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { FileSystemError, integerBetween, seededRandom } from "@quorate/runtime";
import { MemoryFileSystem, VirtualClock } from "@quorate/runtime/testing";
import { openWal } from "@quorate/wal";
import { describe, expect, it } from "vitest";
import { logDecisions } from "../src/index.ts";

const on = (fileSystem, clock = new VirtualClock()) =>
  logDecisions("/decisions", { fileSystem, clock, random: seededRandom("log") });

async function bytesOf(fileSystem) {
  const names = await fileSystem.list("/decisions");
  return names.reduce((sum, name) => sum + fileSystem.file(`/decisions/${name}`).size, 0);
}

/** Runs four processes that each crash at some operation. Returns the acknowledged decisions. */
async function decideWithCrashes(fileSystem, random) {
  const acknowledged = new Map();
  for (let run = 0; run < 4; run++) {
    let left = integerBetween(random, 1, 60);
    fileSystem.onOperation = ({ path }) => {
      left--;
      if (left === 0 && random.next() < 0.5) fileSystem.kill();
      else if (left === 0) fileSystem.crash(random);
      if (left <= 0) throw new FileSystemError("io-error", path, "the machine is down");
    };
    const log = on(fileSystem);
    const calls = Array.from({ length: 30 }, async (_, at) => {
      for (let turns = integerBetween(random, 0, 40); turns > 0; turns--) await Promise.resolve();
      const id = String(integerBetween(random, 1, 20));
      const own = `${id}~${run}-${at}`;
      const answer = await log.decide([own, id], own).catch(() => undefined);
      if (answer === undefined) return;
      expect(answer).toBe(acknowledged.get(id) ?? answer);
      acknowledged.set(id, answer).set(answer, answer);
    });
    await Promise.all(calls);
    fileSystem.onOperation = () => {};
    if (left > 0) fileSystem.crash(random);
  }
  return acknowledged;
}

describe("decisions in a local log", () => {
  it("the first of two concurrent writers wins", async () => {
    const log = on(new MemoryFileSystem());
    const answers = await Promise.all([
      log.decide(["a~1", "a"], "commit a~1"),
      log.decide(["a~2", "a"], "commit a~2"),
      log.find(["a"]),
    ]);
    expect(answers).toEqual(["commit a~1", "commit a~1", "commit a~1"]);
    expect(await log.find(["a~2"])).toBeUndefined();
  });

  it("a crash at any operation loses no acknowledged decision and splits none", async () => {
    for (let seed = 0; seed < 30; seed++) {
      const fileSystem = new MemoryFileSystem();
      const acknowledged = await decideWithCrashes(fileSystem, seededRandom(seed));
      const log = on(fileSystem);
      for (const [key, decision] of acknowledged) {
        expect(await log.find([key]), `seed ${seed}: ${key}`).toBe(decision);
      }
      const keys = (await log.list("")).map(({ key }) => key);
      const ids = keys.filter((key) => !key.includes("~"));
      const decisions = await Promise.all(ids.map((id) => log.find([id])));
      expect(new Set(keys), `seed ${seed}`).toEqual(new Set([...ids, ...decisions]));
    }
  });

  it("100 clients share each fsync", async () => {
    const fileSystem = new MemoryFileSystem();
    const log = on(fileSystem);
    await log.start();
    let writes = 0;
    fileSystem.onOperation = ({ operation }) => void (operation === "sync" && writes++);
    const client = async (_, name) => {
      for (let at = 0; at < 10; at++) await log.decide([`${name}-${at}`], "abort");
    };
    await Promise.all(Array.from({ length: 100 }, client));
    expect(writes).toBeGreaterThan(0);
    expect(writes / 1_000).toBeLessThan(0.2);
  });

  it("pruning shrinks the log and retains the other decisions", async () => {
    const fileSystem = new MemoryFileSystem();
    const clock = new VirtualClock();
    const log = on(fileSystem, clock);
    const decide = (name, count) =>
      Promise.all(
        Array.from({ length: count }, (_, at) => log.decide([`${name}/${at}`], "x".repeat(5_000))),
      );
    await decide("kept", 10);
    await decide("shop", 3_000);
    await clock.advance(1_000);
    await decide("shop/young", 10);
    const before = await bytesOf(fileSystem);
    await log.forget("shop/", 500);
    while ((await bytesOf(fileSystem)) >= before / 2) await setImmediate();
    fileSystem.crash();
    const again = on(fileSystem, clock);
    expect(await again.list("kept/")).toHaveLength(10);
    const young = Array.from({ length: 10 }, (_, at) => ({ key: `shop/young/${at}`, ageMs: 0 }));
    expect(await again.list("shop/")).toEqual(young);
  });

  it("the newest record of a key wins, wherever compaction has moved the others", async () => {
    const fileSystem = new MemoryFileSystem();
    let log = on(fileSystem);
    const waste = async (count) => {
      for (let at = 0; at < count; at++) {
        await log.decide(["c"], "x");
        await log.remove("c");
      }
    };
    await log.decide(["a", "b"], "commit a");
    await log.remove("a");
    await log.decide(["d"], "x".repeat(2 ** 20)); // Ends a step of compaction.
    await log.decide(["a"], "abort");
    await waste(480);
    for (let at = 0; at < 40; at++) {
      await waste(1);
      await setImmediate();
      fileSystem.crash();
      log = on(fileSystem);
      const found = await Promise.all(["a", "b", "c"].map((key) => log.find([key])));
      expect(found).toEqual(["abort", "commit a", undefined]);
    }
  });

  it("pruned keys stay deleted after a crash, and excepted ones survive", async () => {
    const fileSystem = new MemoryFileSystem();
    const clock = new VirtualClock();
    const log = on(fileSystem, clock);
    await log.decide(["a~1", "a"], "commit a~1");
    for (const key of ["saga/0", "saga/1"]) await log.decide([key], "old");
    await clock.advance(1_000);
    await log.prune!("", 500, ["a~"]);
    await log.decide(["saga/0"], "new");
    fileSystem.crash();
    await using again = on(fileSystem, clock);
    expect((await again.list("")).map(({ key }) => key)).toEqual(["a~1", "saga/0"]);
    expect(await again.find(["a~1"])).toBe("commit a~1");
    expect(await again.find(["saga/0"])).toBe("new");
  });

  it("rejects invalid arguments", async () => {
    expect(() => logDecisions({ directory: "a" } as never)).toThrow("directory must be");
    await using log = on(new MemoryFileSystem());
    await expect(log.decide(["a"], undefined as never)).rejects.toThrow("decision must be");
  });

  it("rejects an oversized decision as invalid, and stays usable", async () => {
    await using log = on(new MemoryFileSystem());
    const deciding = log.decide(["a"], "x".repeat(2 ** 26)).then(() => "stored");
    await expect(deciding).rejects.toMatchObject({ code: "invalid-option" });
    expect(await log.decide(["a"], "abort")).toBe("abort");
  });

  it("does not open the log of another program", async () => {
    const fileSystem = new MemoryFileSystem();
    const other = await openWal({ directory: "/decisions" }, { fileSystem });
    await other.append([Buffer.from('{"keys":"abc"}')]);
    await other.close();
    await expect(on(fileSystem).start()).rejects.toThrow("a record is not a decision");
  });

  it("reopens the log after a disk error", async () => {
    const fileSystem = new MemoryFileSystem();
    const log = on(fileSystem);
    await log.decide(["a"], "commit a");
    fileSystem.onOperation = ({ operation, path }) => {
      if (operation === "sync") throw new FileSystemError("io-error", path, "EIO: a bad sector");
    };
    await expect(log.decide(["b"], "commit b")).rejects.toMatchObject({ code: "unavailable" });
    fileSystem.onOperation = () => {};
    expect(await log.find(["a"])).toBe("commit a");
    const settled = await log.decide(["b"], "abort"); // The failed write may be on disk.
    expect(await log.find(["b"])).toBe(settled);
  });

  it("locks the directory, and names the holder to a second user", async () => {
    const directory = await mkdtemp(join(tmpdir(), "quorate-decisions-"));
    const first = logDecisions(directory);
    const second = logDecisions(directory);
    try {
      await first.decide(["a"], "commit a");
      await expect(second.start()).rejects.toMatchObject({
        code: "unavailable",
        message: expect.stringContaining(`in use by process ${process.pid}`),
      });
      await first.stop();
      await expect(first.find(["a"])).rejects.toThrow("closed");
      expect(await second.find(["a"])).toBe("commit a");
    } finally {
      await Promise.all([first.close(), second.close()]);
      await rm(directory, { recursive: true });
    }
  });
});

it("reclaims the space of a few large decisions, also across restarts", async () => {
  const fileSystem = new MemoryFileSystem();
  for (let run = 0; run < 8; run++) {
    await using log = on(fileSystem);
    expect(await log.decide(["kept"], `run ${run}`)).toBe("run 0");
    for (let at = 0; at < 4; at++) {
      await log.decide(["large"], "x".repeat(500_000));
      await log.remove("large");
      await setImmediate();
    }
  }
  expect(await bytesOf(fileSystem)).toBeLessThan(10_000_000);
});

it("compaction drops the copies of a decision that interrupted compactions have left", async () => {
  const fileSystem = new MemoryFileSystem();
  const open = () => openWal({ directory: "/decisions" }, { fileSystem });
  const copy = Buffer.from(JSON.stringify({ number: 1, keys: ["a"], decision: "yes", atMs: 0 }));
  const before = await open();
  await before.append(Array(1_100).fill(copy));
  await before.close();
  let operations = 0;
  fileSystem.onOperation = ({ path }) => {
    if (++operations > 500) throw new FileSystemError("io-error", path, "compaction never ends");
  };
  const log = on(fileSystem);
  await log.decide(["b"], "no");
  await setImmediate();
  await log.stop();
  const after = await open();
  expect(after.lastIndex - after.firstIndex + 1).toBe(2);
  await after.close();
  await using reopened = on(fileSystem);
  expect(await reopened.find(["a"])).toBe("yes");
});

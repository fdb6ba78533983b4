import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdir, mkdtemp, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { lockDirectory } from "@quorate/runtime/directory-lock";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { openWal, type Wal } from "../src/index.ts";

let root = "";
beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), "quorate-wal-"));
});
afterEach(() => rm(root, { recursive: true, force: true }));

async function recordsOf(wal: Wal, from = wal.firstIndex): Promise<Buffer[]> {
  const records: Buffer[] = [];
  for await (const { record } of wal.read(from)) records.push(Buffer.from(record));
  return records;
}

describe("on the real file system", () => {
  it("appends, truncations and drops survive a restart", async () => {
    const directory = join(root, "missing", "parent directories");
    const wal = await openWal({ directory, segmentBytes: 4_096 });
    const records = Array.from({ length: 100 }, (_, index) => Buffer.alloc(200, index));
    await Promise.all(records.map((record) => wal.append([record])));
    await Promise.all([wal.truncateAfter(90), wal.dropBefore(50)]);
    await wal.close();

    const again = await openWal({ directory, segmentBytes: 4_096 });
    expect([again.firstIndex, again.lastIndex]).toEqual([50, 90]);
    expect(await recordsOf(again)).toEqual(records.slice(49, 90));
    await again.close();
  });

  it("a read is out of range if its segments are dropped concurrently", async () => {
    const wal = await openWal({ directory: root, segmentBytes: 4_096 });
    for (let index = 1; index <= 10; index++) await wal.append([Buffer.alloc(2_000)]);
    const reading = wal.read(1);
    await wal.dropBefore(10);
    const all = async (): Promise<void> => {
      for await (const { index } of reading) expect(index).toBeLessThan(10);
    };
    await expect(all()).rejects.toMatchObject({ code: "out-of-range" });
    await wal.close();
  });

  it("a record of 64 MiB is appended, recovered and read", async () => {
    const record = Buffer.alloc(64 * 2 ** 20);
    for (let at = 0; at < record.length; at += 4_096) record.writeUInt32LE(at, at);
    const wal = await openWal({ directory: root });
    await wal.append([Buffer.from("before"), record, Buffer.from("after")]);
    await wal.close();
    const again = await openWal({ directory: root });
    const [before, large, after] = await recordsOf(again);
    expect([before?.toString(), after?.toString()]).toEqual(["before", "after"]);
    expect(large?.equals(record)).toBe(true);
    await again.close();
  });

  it("a process killed in mid-append loses no acknowledged record, and holds the lock until then", async () => {
    for (let round = 0; round < 3; round++) {
      const acknowledged = await appendUntilKilled(root, 200);
      const wal = await openWal({ directory: root });
      expect(wal.lastIndex).toBeGreaterThanOrEqual(acknowledged);
      const records = await recordsOf(wal);
      expect(records.map((record) => record.readUInt32LE(0))).toEqual(
        records.map((_, at) => at + 1),
      );
      await wal.close();
    }
  });
});

describe("a directory has one writer", () => {
  it("a second open in this process drains and closes the first, by any path", async () => {
    const directory = join(root, "log");
    const first = await openWal({ directory });
    await symlink(directory, join(root, "link"));
    const pending = first.append([Buffer.from("first")]);
    await using second = await openWal({ directory: join(root, "link") });
    await expect(pending).resolves.toBe(1);
    await expect(first.append([Buffer.from("late")])).rejects.toMatchObject({
      code: "closed",
      message: expect.stringContaining("opened the directory again"),
    });
    await second.append([Buffer.from("second")]);
    await first.close();
    expect((await recordsOf(second)).map(String)).toEqual(["first", "second"]);
  });

  it("of several concurrent opens, exactly one can write", async () => {
    const logs = await Promise.all([1, 2, 3].map(() => openWal({ directory: root })));
    const appends = await Promise.allSettled(logs.map((wal) => wal.append([Buffer.from("x")])));
    expect(appends.filter(({ status }) => status === "fulfilled")).toHaveLength(1);
    await Promise.all(logs.map((wal) => wal.close()));
  });

  it("the lock excludes other module instances until the log is closed", async () => {
    // A second instance shares only the kernel's lock with the first, like another process.
    const specifier = "../src/exclusive-open.ts?second-instance";
    const { openExclusively } = await import(specifier);
    const tryLock = () => openExclusively(root, () => Promise.reject(new Error("lock acquired")));
    const wal = await openWal({ directory: root });
    await expect(tryLock()).rejects.toMatchObject({ code: "in-use" });
    await wal.stop();
    await expect(tryLock()).rejects.toThrow("lock acquired");
    // The attempt that failed has released the lock, too.
    await (await openWal({ directory: root })).close();
  });

  it("the caller may hold lockDirectory on the same directory", async () => {
    const lock = await lockDirectory(root);
    await using wal = await openWal({ directory: root });
    expect(await wal.append([Buffer.from("x")])).toBe(1);
    await lock[Symbol.asyncDispose]();
  });

  it("an abandoned log does not affect a new one in the recreated directory", async () => {
    const abandoned = await openWal({ directory: root, segmentBytes: 512 });
    await abandoned.append([Buffer.alloc(1_000)]);
    await rm(root, { recursive: true });
    await mkdir(root);
    await using wal = await openWal({ directory: root });
    expect(wal.recovery.segments).toBe(0);
  });

  it("a file in place of the directory fails with the cause in the message", async () => {
    const directory = join(root, "file");
    await writeFile(directory, "");
    await expect(openWal({ directory })).rejects.toThrow(/cannot open the log in .*ENOTDIR/);
  });
});

/** Resolves to the last index that the child reported as durable before it was killed. */
async function appendUntilKilled(directory: string, atLeast: number): Promise<number> {
  const child = spawn(
    process.execPath,
    [join(import.meta.dirname, "append-forever.ts"), directory],
    { stdio: ["ignore", "pipe", "inherit"] },
  );
  const ended = once(child, "exit");
  let count = 0;
  let last = 0;
  let conflict: unknown;
  for await (const line of createInterface({ input: child.stdout })) {
    last = Number(line);
    if (++count !== atLeast) continue;
    conflict = await openWal({ directory }).catch((error: unknown) => error);
    child.kill("SIGKILL");
  }
  await ended;
  expect(conflict).toMatchObject({ code: "failed", cause: { code: "in-use" } });
  return last;
}

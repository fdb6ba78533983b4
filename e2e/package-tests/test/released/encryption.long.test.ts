import { readdir, rm, stat, truncate } from "node:fs/promises";
import { join } from "node:path";
import { EncryptedFileSystem, isEncrypted, KeyDirectory, secretKey } from "@quorate/encryption";
import { openWal } from "@quorate/wal";
import { describe, expect, it } from "vitest";
import { releases, storedData } from "./releases.ts";

const RECORDS = Array.from({ length: 40 }, (_, at) => `record ${at + 1}`);

describe.each(releases("encryption"))("encrypted files written by $release", (recording) => {
  it.each(["both-keys", "rotated", "converted"])(
    "the log %s has every record and accepts more",
    async (log) => {
      const directory = await storedData(recording);
      expect(await readAndAppend(directory, log)).toEqual(RECORDS);
      expect(await readAndAppend(directory, log)).toEqual([...RECORDS, "more"]);
    },
  );

  it("a log needs the old key until all of its files are rotated", async () => {
    const directory = await storedData(recording);
    const keys = await KeyDirectory.open(join(directory, "keys"));
    expect(keys.ids).toHaveLength(2);
    await rm(join(directory, "keys", `${keys.ids[0]}.pem`));
    expect(await readAndAppend(directory, "rotated")).toEqual(RECORDS);
    await expect(readAndAppend(directory, "both-keys")).rejects.toMatchObject({
      cause: { message: expect.stringContaining(keys.ids[0]) },
    });

    // `keys` still has the removed key in memory.
    const fileSystem = new EncryptedFileSystem({ keys });
    for (const name of await readdir(join(directory, "both-keys"))) {
      await fileSystem.rotate(join(directory, "both-keys", name));
    }
    expect(await readAndAppend(directory, "both-keys")).toEqual(RECORDS);
  });

  it("a file that was overwritten, truncated and extended has every byte", async () => {
    const path = join(await storedData(recording), "file");
    expect(await isEncrypted(path)).toBe(true);
    const fileSystem = new EncryptedFileSystem({ keys: secretKey("2025", Buffer.alloc(32, 7)) });
    for (const expected of ["01abc567\0\0end", "01abc567!!end"]) {
      const file = await fileSystem.open(path);
      const bytes = Buffer.alloc(await file.size());
      await file.read(bytes, 0);
      await file.writeDurably(Buffer.from("!!"), 8);
      await file.close();
      expect(bytes.toString()).toBe(expected);
    }
  });
});

describe.each(releases("rotated-file"))("a rotated file written by $release", (recording) => {
  const numbers = Array.from({ length: 210 }, (_, at) => `${at},`.padStart(4, "0")).join("");
  const written = numbers.replace("001,", "new,").replace("100,", "\0\0\0\0");
  const open = (path: string) =>
    new EncryptedFileSystem({ keys: secretKey("2023", Buffer.alloc(32, 3)) }).open(path);

  it("has every byte of its three data keys under the newest key, and accepts more", async () => {
    const path = join(await storedData(recording), "file");
    for (const expected of [written, written + "!".repeat(70)]) {
      const file = await open(path);
      const bytes = Buffer.alloc(await file.size());
      await file.read(bytes, 0);
      // Enough frames to extend the chain of index frames.
      for (let at = 0; at < 70; at++) await file.write(Buffer.from("!"), bytes.length + at);
      await file.sync();
      await file.close();
      expect(bytes.toString()).toBe(expected);
    }
  });

  it("is reported as corrupt if it ends before its sync mark", async () => {
    const path = join(await storedData(recording), "file");
    await truncate(path, (await stat(path)).size - 1);
    await expect(open(path)).rejects.toMatchObject({ code: "damaged" });
  });
});

/** Returns the records of a log, and appends the record "more". */
async function readAndAppend(directory: string, log: string): Promise<readonly string[]> {
  const keys = await KeyDirectory.open(join(directory, "keys"));
  const fileSystem = new EncryptedFileSystem({ keys });
  const wal = await openWal({ directory: join(directory, log), segmentBytes: 512 }, { fileSystem });
  try {
    const records = [];
    for await (const { record } of wal.read(1)) records.push(Buffer.from(record).toString());
    await wal.append([Buffer.from("more")]);
    return records;
  } finally {
    await wal.close();
  }
}

import { crc32 } from "node:zlib";
import type { MemoryFileSystem } from "@quorate/runtime/testing";
import { describe, expect, it } from "vitest";
import { WalError } from "../src/index.ts";
import {
  BATCH_HEADER,
  bytesOf,
  contentOf,
  diskWith,
  open,
  recordsOf,
  segment,
  SEGMENT_HEADER,
  stored,
} from "./disk.ts";

const BATCHES = [["first", ""], ["a record of some length"], ["third", "fourth"]];
const RECORDS = BATCHES.flat();
const FIRST = `/log/${segment(1)}`;

/** The offsets of the batch headers and records of `BATCHES`, and of the seal. */
function places(): { readonly headers: number[]; readonly all: number[]; readonly seal: number } {
  const headers: number[] = [];
  const all = [0];
  let at = SEGMENT_HEADER;
  for (const batch of BATCHES) {
    headers.push(at);
    all.push(at);
    at += BATCH_HEADER;
    for (const record of batch) {
      all.push(at);
      at += stored(record.length);
    }
  }
  return { headers, all, seal: at };
}

/** Sets a 32-bit field of a segment header and updates the header's checksum. */
function patchHeader(disk: MemoryFileSystem, path: string, offset: number, value: number): void {
  const header = bytesOf(disk, path).subarray(0, SEGMENT_HEADER);
  const view = new DataView(header.buffer, header.byteOffset);
  view.setUint32(offset, value, true);
  view.setUint32(12, crc32(header.subarray(16), crc32(header.subarray(0, 12))), true);
  disk.file(path).write(header, 0);
}

async function segmentsOf(disk: MemoryFileSystem): Promise<string[]> {
  return (await disk.list("/log")).filter((name) => name.endsWith(".wal"));
}

async function errorOf(opening: Promise<unknown>): Promise<WalError> {
  const error = await opening.then(
    () => undefined,
    (reason: unknown) => reason,
  );
  expect(error).toBeInstanceOf(WalError);
  return error as WalError;
}

describe("the end of a cleanly closed log", () => {
  it.each(["truncated", "zeroed"])("is reported if it is %s before the seal", async (kind) => {
    const { all, seal } = places();
    for (const at of all.slice(1)) {
      const disk = await diskWith(BATCHES);
      if (kind === "zeroed") disk.file(FIRST).write(new Uint8Array(seal + BATCH_HEADER - at), at);
      else await (await disk.open(FIRST)).truncate(at);
      const before = await contentOf(disk);
      expect(await errorOf(open(disk))).toMatchObject({ code: "damaged", segment: segment(1) });
      expect(await contentOf(disk)).toEqual(before);
    }
  });

  it("is recorded in one marker, which stays valid if the log grows without a close", async () => {
    const disk = await diskWith(BATCHES);
    for (const isClosed of [true, false]) {
      const wal = await open(disk);
      await wal.append([Buffer.from("more")]);
      if (isClosed) await wal.close();
      else disk.kill();
    }
    expect(await recordsOf(await open(disk))).toEqual([...RECORDS, "more", "more"]);
    expect(await disk.list("/log")).toEqual([segment(1), expect.stringMatching(/^closed-/)]);
  });

  it("does not constrain a new log that is created after all segments were deleted", async () => {
    const disk = await diskWith(BATCHES);
    await disk.remove(FIRST);
    await (await open(disk)).close();
    expect(await recordsOf(await open(disk))).toEqual([]);
  });
});

describe("a flipped bit", () => {
  const { all, headers, seal } = places();
  const last = headers.at(-1)!;

  it("anywhere in a cleanly closed log is reported with segment and offset", async () => {
    for (let at = 0; at < seal; at++) {
      const disk = await diskWith(BATCHES);
      disk.file(FIRST).flipBit(at, at % 8);
      const before = await contentOf(disk);
      const error = await errorOf(open(disk));
      const offset = all.findLast((place) => place <= at);
      const { code, directory } = error;
      expect({ at, code, directory, segment: error.segment, offset: error.offset }).toEqual({
        at,
        directory: "/log",
        code: "damaged",
        segment: segment(1),
        offset,
      });
      expect(await contentOf(disk)).toEqual(before);
    }
  });

  it("in the seal or the preallocated space loses no record", async () => {
    for (let at = seal; at < seal + BATCH_HEADER + 16; at++) {
      const disk = await diskWith(BATCHES);
      disk.file(FIRST).flipBit(at, at % 8);
      const wal = await open(disk);
      expect(await recordsOf(wal)).toEqual(RECORDS);
    }
  });

  it("in the last write before a kill discards only that write", async () => {
    for (let at = last; at < seal; at++) {
      const disk = await diskWith(BATCHES, { closed: false });
      disk.file(FIRST).flipBit(at, at % 8);
      const wal = await open(disk);
      expect(await recordsOf(wal)).toEqual(BATCHES.slice(0, -1).flat());
      expect(wal.recovery).toMatchObject({ cutAt: { segment: segment(1), offset: last } });
    }
  });

  it("in a write that was followed by another before a kill is reported", async () => {
    for (let at = SEGMENT_HEADER; at < last; at++) {
      const disk = await diskWith(BATCHES, { closed: false });
      disk.file(FIRST).flipBit(at, at % 8);
      expect((await errorOf(open(disk))).code).toBe("damaged");
    }
  });

  it("in the last write before a kill is reported if it flips after recovery", async () => {
    for (let at = last; at < seal; at++) {
      const disk = await diskWith(BATCHES, { closed: false });
      await open(disk);
      disk.kill();
      disk.file(FIRST).flipBit(at, at % 8);
      expect((await errorOf(open(disk))).code).toBe("damaged");
    }
  });

  it("in an earlier segment is reported, even in its last batch", async () => {
    const disk = await diskWith([["one"], ["two"]], { segmentBytes: 512, closed: false });
    const wal = await open(disk, { segmentBytes: 512 });
    await wal.append([new Uint8Array(500)]);
    await wal.close();
    const secondBatch = SEGMENT_HEADER + BATCH_HEADER + stored(3);
    disk.file(FIRST).flipBit(secondBatch + BATCH_HEADER + 8, 0);
    const error = await errorOf(open(disk));
    expect(error).toMatchObject({
      code: "damaged",
      segment: segment(1),
      offset: secondBatch + BATCH_HEADER,
    });
  });

  it("is detected by read if it flips while the log is open", async () => {
    const disk = await diskWith(BATCHES);
    const wal = await open(disk);
    disk.file(FIRST).flipBit(headers[1]! + BATCH_HEADER + 9, 3);
    await expect(recordsOf(wal)).rejects.toMatchObject({
      code: "damaged",
      segment: segment(1),
      offset: headers[1]! + BATCH_HEADER,
    });
  });
});

describe("a torn write", () => {
  const { headers, seal } = places();
  const last = headers.at(-1)!;

  it("that ends at any byte is discarded, and earlier records remain", async () => {
    for (let at = last; at < seal; at++) {
      const disk = await diskWith(BATCHES, { closed: false });
      disk.file(FIRST).truncate(at);
      const wal = await open(disk);
      expect(await recordsOf(wal)).toEqual(BATCHES.slice(0, -1).flat());
      expect(wal.recovery.cutBytes).toBeLessThanOrEqual(at - last);
    }
  });

  it("that is zero-filled from any byte is discarded, and appending resumes", async () => {
    for (let at = last; at < seal - 2; at++) {
      // the last two bytes are zero anyway
      const disk = await diskWith(BATCHES, { closed: false });
      disk.file(FIRST).write(new Uint8Array(seal - at), at);
      const wal = await open(disk);
      await wal.append([Buffer.from("new")]);
      await wal.close();
      const again = await open(disk);
      expect(again.recovery.cutBytes).toBe(0);
      expect(await recordsOf(again)).toEqual([...BATCHES.slice(0, -1).flat(), "new"]);
    }
  });

  it("that lost only its earlier sectors is not mistaken for corruption", async () => {
    const large = [["kept"], ["x".repeat(600), "y".repeat(600), "z".repeat(600)]];
    const disk = await diskWith(large, { closed: false, segmentBytes: 8_192 });
    disk.file(FIRST).write(new Uint8Array(512), 512);
    const wal = await open(disk);
    expect(await recordsOf(wal)).toEqual(["kept"]);
    expect(wal.recovery.cutBytes).toBeGreaterThan(1_500);
    await wal.close();
    expect((await open(disk)).recovery.cutBytes).toBe(0);
  });

  it("whose record contains another log is not mistaken for corruption", async () => {
    const other = await diskWith([["a"], ["b"], ["c"], ["d"]], { seed: 2 });
    const copy = Buffer.from(bytesOf(other, FIRST)).toString("latin1");
    const disk = await diskWith([["kept"]], { closed: false, segmentBytes: 8_192 });
    const wal = await open(disk, { segmentBytes: 8_192 });
    await wal.append([Buffer.from(copy, "latin1")]);
    disk.kill();
    disk.file(FIRST).flipBit(SEGMENT_HEADER + 2 * BATCH_HEADER + stored(4) + 48 + 8, 1);
    const again = await open(disk);
    expect(await recordsOf(again)).toEqual(["kept"]);
    expect(again.recovery.cutBytes).toBeGreaterThan(3 * (BATCH_HEADER + stored(1)));
  });
});

describe("segment files", () => {
  const three = [["1".repeat(400)], ["2".repeat(400)], ["3".repeat(400)]];
  const small = { segmentBytes: 512 };

  it("a missing middle segment is reported by name", async () => {
    const disk = await diskWith(three, small);
    await disk.remove(`/log/${segment(2)}`);
    const error = await errorOf(open(disk, small));
    expect(error).toMatchObject({ code: "damaged", segment: segment(2), offset: 0 });
  });

  it("a missing first segment is reported by name", async () => {
    const disk = await diskWith(three, small);
    await disk.remove(FIRST);
    const error = await errorOf(open(disk, small));
    expect(error).toMatchObject({ code: "damaged", segment: segment(1), offset: 0 });
  });

  it.each([1, 2, 3])(
    "losing the last %i segments after a clean close is reported",
    async (lost) => {
      const disk = await diskWith(three, small);
      const names = (await segmentsOf(disk)).slice(-lost);
      for (const name of names) await disk.remove(`/log/${name}`);
      const before = await contentOf(disk);
      expect(await errorOf(open(disk, small))).toMatchObject({
        code: "damaged",
        segment: names[0],
      });
      expect(await contentOf(disk)).toEqual(before);
    },
  );

  it("a clean close also protects the segments that a killed process wrote", async () => {
    const disk = await diskWith(three, { ...small, closed: false });
    await (await open(disk, small)).close();
    disk.crash();
    for (const number of [3, 4]) await disk.remove(`/log/${segment(number)}`);
    expect(await errorOf(open(disk, small))).toMatchObject({ segment: segment(3) });
  });

  it("an unfinished segment reveals that its predecessor is missing", async () => {
    const disk = await diskWith(three, { ...small, closed: false });
    await disk.open("/log/4.wal.tmp", { create: "new" });
    await disk.remove(`/log/${segment(3)}`);
    const error = await errorOf(open(disk, small));
    expect(error).toMatchObject({ code: "damaged", segment: segment(3) });
  });

  it("a segment deleted while the log is open is reported as corruption, not as dropped", async () => {
    const disk = await diskWith(three, small);
    const wal = await open(disk, small);
    await disk.remove(`/log/${segment(2)}`);
    await expect(recordsOf(wal)).rejects.toMatchObject({ code: "damaged", segment: segment(2) });
  });

  it("a log whose segments have no log ID opens, and its obsolete segments are deleted", async () => {
    const disk = await diskWith(three, small);
    for (const name of await segmentsOf(disk)) patchHeader(disk, `/log/${name}`, 56, 0);
    const old = bytesOf(disk, FIRST);
    const wal = await open(disk, small);
    await wal.dropBefore(3);
    await wal.close();
    await (await disk.open(FIRST, { create: "new" })).write(old, 0);
    const again = await open(disk, small);
    expect(again.recovery.removedFiles).toEqual([segment(1)]);
    expect(await recordsOf(again)).toEqual(three[2]);
  });

  it("a stray segment of another log does not cause this log to be deleted", async () => {
    const other = await diskWith([...three, ...three, ...three], { ...small, seed: 2 });
    const otherLog = await open(other, small);
    await otherLog.dropBefore(10);
    await otherLog.close();
    const disk = await diskWith(three, small);
    for (const name of await other.list("/log")) {
      const stray = await disk.open(`/log/${name}`, { create: "new" });
      await stray.write(bytesOf(other, `/log/${name}`), 0);
    }
    const before = await contentOf(disk);
    expect((await errorOf(open(disk, small))).message).toMatch(/from different logs/);
    expect(await contentOf(disk)).toEqual(before);
  });

  it("a dropped segment that reappears is deleted again", async () => {
    const disk = await diskWith(three, small);
    const old = bytesOf(disk, FIRST);
    const wal = await open(disk, small);
    await wal.dropBefore(3);
    await wal.close();
    const file = await disk.open(FIRST, { create: "new" });
    await file.write(old, 0);
    const again = await open(disk, small);
    expect(again.recovery.removedFiles).toEqual([segment(1)]);
    expect(await recordsOf(again)).toEqual(three[2]);
  });

  it.each([0, 1, 63])("a segment of %i bytes is reported as corrupt", async (bytes) => {
    const disk = await diskWith(three, small);
    disk.file(`/log/${segment(3)}`).truncate(bytes);
    const error = await errorOf(open(disk, small));
    expect(error).toMatchObject({ code: "damaged", segment: segment(3), offset: 0 });
  });

  it("a truncated segment is reported if another follows it", async () => {
    const disk = await diskWith(three, small);
    disk.file(`/log/${segment(2)}`).truncate(SEGMENT_HEADER);
    const error = await errorOf(open(disk, small));
    expect(error).toMatchObject({ code: "damaged", segment: segment(2), offset: SEGMENT_HEADER });
  });

  it("a segment with the content of another is reported as corrupt", async () => {
    const disk = await diskWith(three, small);
    disk.file(`/log/${segment(2)}`).write(bytesOf(disk, `/log/${segment(3)}`), 0);
    const error = await errorOf(open(disk, small));
    expect(error).toMatchObject({ code: "damaged", segment: segment(2), offset: 0 });
  });

  it("a later format version is reported and not modified", async () => {
    const disk = await diskWith(three, small);
    patchHeader(disk, FIRST, 8, 3);
    const before = await contentOf(disk);
    const error = await errorOf(open(disk, small));
    expect(error).toMatchObject({ code: "unsupported-version", segment: segment(1) });
    expect(await contentOf(disk)).toEqual(before);
  });

  it("an unfinished segment is deleted, and foreign files are not", async () => {
    const disk = await diskWith(three, small);
    const foreign = ["notes.txt", "backup.wal.tmp", "1.wal", `${segment(1)}.tmp`];
    for (const name of ["5.wal.tmp", ...foreign]) {
      await disk.open(`/log/${name}`, { create: "new" });
    }
    const wal = await open(disk, small);
    expect(wal.recovery.removedFiles).toEqual(["5.wal.tmp"]);
    expect(await disk.list("/log")).toEqual(expect.arrayContaining(foreign));
    expect(await recordsOf(wal)).toEqual(three.flat());
  });

  it("an unfinished segment is not deleted if the log is corrupt", async () => {
    const disk = await diskWith(three, small);
    await disk.open("/log/4.wal.tmp", { create: "new" });
    disk.file(FIRST).flipBit(100, 1);
    expect((await errorOf(open(disk, small))).code).toBe("damaged");
    expect(await disk.list("/log")).toContain("4.wal.tmp");
  });
});

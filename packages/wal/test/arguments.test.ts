import { runInNewContext } from "node:vm";
import { QuorateError } from "@quorate/runtime/errors";
import { MemoryFileSystem } from "@quorate/runtime/testing";
import { describe, expect, it } from "vitest";
import { openWal } from "../src/index.ts";
import { open, recordsOf } from "./disk.ts";

const directory = "/log";

function errorWith(code: string, text: string) {
  return { name: "WalError", code, message: expect.stringContaining(text) };
}

describe("openWal", () => {
  it.each([
    [undefined, "directory must be"],
    ["/log", "takes an options object"],
    [{ dir: "/log" }, 'unknown option "dir"'],
    [{ directory: "" }, "directory must be"],
    [{ directory, segmentBytes: 511 }, "segmentBytes must be"],
    [{ directory, segmentBytes: 2 ** 30 + 1 }, "segmentBytes must be"],
    [{ directory, segmentBytes: "4096" }, 'not "4096"'],
    [{ directory, maxRecordBytes: 0 }, "maxRecordBytes must be"],
    [{ directory, maxRecordBytes: 2 ** 26 + 1 }, "maxRecordBytes must be"],
    [{ directory, maxQueuedBytes: 1_000 }, "raise it or lower maxRecordBytes"],
    [{ directory, firstIndex: -1 }, "firstIndex must be"],
    [{ directory, firstIndex: Number.NaN }, "not NaN"],
  ])("rejects the options %o and names the problem", async (options, text) => {
    const opening = openWal(options as never, { fileSystem: new MemoryFileSystem() });
    await expect(opening).rejects.toMatchObject(errorWith("invalid-option", text));
    await expect(opening).rejects.toBeInstanceOf(QuorateError);
  });

  it("rejects a misplaced, misspelled or invalid fileSystem instead of using the real disk", async () => {
    const fileSystem = new MemoryFileSystem();
    const unusable = { directory: `${import.meta.filename}/log` };
    for (const [options, dependencies] of [
      [{ ...unusable, fileSystem }, undefined],
      [unusable, { filesystem: fileSystem }],
      [unusable, { fileSystem: {} }],
    ]) {
      await expect(openWal(options as never, dependencies as never)).rejects.toMatchObject(
        errorWith("invalid-option", "fileSystem"),
      );
    }
  });

  it("treats undefined as the default", async () => {
    const wal = await open(new MemoryFileSystem(), { firstIndex: undefined } as never);
    expect(wal.firstIndex).toBe(1);
  });
});

describe("append", () => {
  const detached = new Uint8Array(8);
  structuredClone(detached.buffer, { transfer: [detached.buffer] });

  it.each([
    ["nothing", undefined, "append([record])"],
    ["a string", "text", "append([record])"],
    ["an empty string", "", "append([record])"],
    ["a bare buffer", Buffer.from("text"), "append([record])"],
    ["a bare empty buffer", Buffer.alloc(0), "append([record])"],
    ["a string record", [Buffer.from("ok"), "text"], "Buffer.from(text)"],
    ["an array of numbers as a record", [[1, 2]], "records[0] must be a Uint8Array"],
    ["an ArrayBuffer as a record", [new ArrayBuffer(8)], "records[0] must be a Uint8Array"],
    ["a transferred record", [Buffer.from("ok"), detached], "records[1] is detached"],
  ])("rejects %s and appends nothing", async (_, records, text) => {
    const wal = await open(new MemoryFileSystem());
    const error = errorWith("invalid-option", text);
    await expect(wal.append(records as never)).rejects.toMatchObject(error);
    await expect(wal.appendPlaced(records as never)).rejects.toMatchObject(error);
    expect(wal.lastIndex).toBe(0);
  });

  it("stores every record of an iterator that can be consumed only once", async () => {
    const wal = await open(new MemoryFileSystem());
    expect(await wal.append([Buffer.from("a"), Buffer.from("b")].values() as never)).toBe(2);
    expect(await recordsOf(wal)).toEqual(["a", "b"]);
  });

  it("accepts a Uint8Array from another realm", async () => {
    const wal = await open(new MemoryFileSystem());
    await wal.append([runInNewContext("Uint8Array.of(97)")]);
    expect(await recordsOf(wal)).toEqual(["a"]);
  });
});

describe("indices and places", () => {
  it.each([
    ["1", '"1"'],
    [Number.NaN, "NaN"],
    [1.5, "1.5"],
    [1n, "1n"],
    [undefined, "undefined"],
    [null, "null"],
  ])("every method rejects %o, prints it, and changes nothing", async (value, printed) => {
    const wal = await open(new MemoryFileSystem());
    await wal.append([Buffer.from("a"), Buffer.from("b")]);
    for (const method of ["truncateAfter", "dropBefore", "reset", "readAt"] as const) {
      await expect(wal[method](value as never)).rejects.toThrow(`not ${printed}`);
    }
    expect(() => wal.read(value as never)).toThrow(`not ${printed}`);
    expect(await recordsOf(wal)).toEqual(["a", "b"]);
  });

  it("readAt rejects an index, a misaligned place and a segment that does not exist yet", async () => {
    const wal = await open(new MemoryFileSystem());
    const [place] = await wal.appendPlaced([Buffer.from("a")]);
    for (const wrong of [1, 8, place! + 1, place! + 2 ** 32]) {
      await expect(wal.readAt(wrong)).rejects.toMatchObject(
        errorWith("out-of-range", "read(index)"),
      );
    }
  });

  it.each([100, { maxBytes: Number.NaN }, { maxBytes: "100" }])(
    "read rejects the options %o instead of reading without a limit",
    async (options) => {
      const wal = await open(new MemoryFileSystem());
      expect(() => wal.read(1, options as never)).toThrow(/maxBytes must be|an options object/);
    },
  );
});

it("append rejects records in a second argument instead of dropping them", async () => {
  await using wal = await openWal({ directory }, { fileSystem: new MemoryFileSystem() });
  const record = Uint8Array.of(1);
  await expect(wal.append([record], [record])).rejects.toMatchObject(
    errorWith("invalid-option", "all records in one array"),
  );
  expect(wal.lastIndex).toBe(0);
  expect(await Promise.all([[record], [record]].map(wal.append.bind(wal)))).toEqual([1, 2]);
});

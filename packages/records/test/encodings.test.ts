import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { csvRows, readRecords, textLines } from "../src/index.ts";
import { TextReading } from "../src/text-reading.ts";

const hex = (digits) => Buffer.from(digits.replaceAll(" ", ""), "hex");

/** Returns the records and the errors in order, with the input in chunks of `size`. */
async function read(bytes, format, size = Infinity) {
  async function* chunks() {
    for (let at = 0; at < bytes.length; at += size) yield bytes.subarray(at, at + size);
  }
  const records = [];
  const errors = [];
  const onInvalid = (error) => void errors.push(error.message);
  for await (const record of readRecords(chunks(), format, { onInvalid })) records.push(record);
  return { records, errors };
}

describe("a specified encoding", () => {
  it.each([
    ["windows-1252", "80 9f e4", "€Ÿä"],
    ["gbk", "d6d0 95328236", "中𠀀"],
    ["gb2312", "d6d0 a2e3", "中€"],
    ["gb18030", "61 8431a437 62", "a\ufffdb"],
    ["utf-16le", "6100 fdff 0a4e 3dd800de", "a\ufffd上😀"],
    ["shift_jis", "93fa 967b", "日本"],
  ])("decodes %s the same on every Node version", async (encoding, bytes, text) => {
    for (const size of [1, Infinity]) {
      const result = await read(hex(bytes), textLines({ encoding }), size);
      expect(result).toEqual({ records: [text], errors: [] });
    }
  });

  it.each([
    ["gb18030", "610a d6d0ff0a 620a"],
    ["gb18030", "610a d60a 620a"],
    ["gb18030", "610a 8130810a 620a"],
    ["shift_jis", "610a 81200a 620a"],
    ["euc-kr", "610a 81200a 620a"],
    ["utf-16le", "61000a00 3dd80a00 62000a00"],
  ])("an invalid byte in %s makes one invalid record, with its line", async (encoding, bytes) => {
    for (const size of [1, Infinity]) {
      const { records, errors } = await read(hex(bytes), textLines({ encoding }), size);
      expect(records).toEqual(["a", "b"]);
      expect(errors).toEqual([expect.stringMatching(/not valid in the encoding.*line 2/)]);
    }
  });

  it("decodes a line that is longer than the decoder holds back", async () => {
    const bytes = Buffer.concat([hex("61"), Buffer.alloc(200_000, hex("d6d0")), hex("0a")]);
    const { records } = await read(bytes, textLines({ encoding: "gbk" }), 30_001);
    expect(records).toEqual([`a${"中".repeat(100_000)}`]);
  });

  it("gives the same records and errors for any bytes in any chunks", async () => {
    const byte = fc.constantFrom(0x0a, 0x0d, 0x30, 0x2c, 0x81, 0xd6, 0xd8, 0xff, 0xa4);
    const bytes = fc.array(byte, { maxLength: 20 }).map((all) => Buffer.of(0x61, 0x61, ...all));
    const encodings = fc.constantFrom("gb18030", "big5", "shift_jis", "utf-16le");
    await fc.assert(
      fc.property(bytes, encodings, async (input, encoding) => {
        const format = textLines({ encoding, compression: "none" });
        expect(await read(input, format, 1)).toEqual(await read(input, format));
      }),
      { numRuns: 200, seed: 39 },
    );
  });
});

it("bytes that are not UTF-8 name the option to set, in a record and in a header", async () => {
  const bytes = Buffer.from("Zürich\n", "latin1");
  expect((await read(bytes, textLines())).errors[0]).toContain("set encoding");
  await expect(read(bytes, csvRows())).rejects.toThrow("set encoding");
});

/** A file in memory of which only the first `size` bytes exist so far. */
function growingFile(bytes, size = 0) {
  const file = {
    size,
    bytesRead: 0,
    from: (position) => {
      let at = position;
      const readInto = (into) => {
        const count = bytes.subarray(at, file.size).copy(into);
        at += count;
        file.bytesRead += count;
        return count;
      };
      return { read: readInto, close() {} };
    },
  };
  return file;
}

async function drain(reading) {
  const records = [];
  while (await reading.read(records));
  return records;
}

const optionsFor = (format) => ({ format, readBytes: 4_096, maxRecordBytes: 1_000 });

describe("a growing file", () => {
  const text = "city,n\r\n中,100\r\n上,2500\r\n";
  it.each([
    [undefined, Buffer.from(`\ufeff${text}`)],
    [undefined, Buffer.from(`\ufeff${text}`, "utf16le")],
    [undefined, Buffer.from(`\ufeff${text}`, "utf16le").swap16()],
    ["gb18030", Buffer.from(text.replace("中", "\xd6\xd0").replace("上", "\xc9\xcf"), "latin1")],
  ])("yields each record once if it grows byte by byte (%#)", async (encoding, bytes) => {
    for (const isReopened of [false, true]) {
      const file = growingFile(bytes);
      const options = optionsFor(csvRows({ encoding }));
      const records = [];
      let reading;
      let position = { at: 0 };
      for (; file.size <= bytes.length; file.size++) {
        if (isReopened) reading = undefined;
        reading ??= await TextReading.openGrowing(file.from, position, options);
        if (reading) records.push(...(await drain(reading)));
        position = reading?.position ?? position;
      }
      expect(records).toEqual([
        { city: "中", n: "100" },
        { city: "上", n: "2500" },
      ]);
    }
  });

  it("resumes a decoded file near its position, and from the top without an anchor", async () => {
    const bytes = Buffer.from(`\ufeff${"line of a log\n".repeat(60_000)}new\nlast`, "utf16le");
    const file = growingFile(bytes, bytes.length - 13);
    const options = optionsFor(textLines());
    const first = await TextReading.openGrowing(file.from, { at: 0 }, options);
    await drain(first);
    const { at, line, anchor } = first.position;
    expect([at, line, first.isInRecord]).toEqual([14 * 60_000, 60_000, true]);
    file.size = bytes.length;
    for (const position of [
      { at, line },
      { at, line, anchor },
    ]) {
      file.bytesRead = 0;
      const resumed = await TextReading.openGrowing(file.from, position, options);
      expect([...(await drain(resumed)), ...resumed.last()]).toEqual(["new", "last"]);
    }
    expect(file.bytesRead).toBeLessThan(bytes.length / 4);
  });

  it("resumes at a stored position inside a last line without a line end", async () => {
    const bytes = Buffer.from("\ufeffa\nbc\nd\n", "utf16le");
    const file = growingFile(bytes, 10);
    const reading = await TextReading.openGrowing(file.from, { at: 4 }, optionsFor(textLines()));
    expect(await drain(reading)).toEqual([]);
    file.size = bytes.length;
    expect(await drain(reading)).toEqual(["", "d"]);
  });

  it.each([
    ["a\rb\r", textLines(), ["a", "b"]],
    ["tag\nred\n", csvRows(), [{ tag: "red" }]],
  ])("reads %j only once the file is quiet", async (content, format, records) => {
    const file = growingFile(Buffer.from(content), content.length);
    const open = (isQuiet) =>
      TextReading.openGrowing(file.from, { at: 0 }, optionsFor(format), isQuiet);
    expect(await open(false)).toBeUndefined();
    expect(await drain(await open(true))).toEqual(records);
  });
});

import { Readable } from "node:stream";
import * as zlib from "node:zlib";
import { describe, expect, it } from "vitest";
import { chunkSource, chunksOf } from "../src/byte-source.ts";
import { openText } from "../src/open-text.ts";

const TEXT = "city,n\nZ\u00fcrich,1\n\u{1f600},2\n";

/** Delivers the bytes in chunks of three. */
function source(bytes) {
  return chunkSource(
    (async function* pieces() {
      for (let at = 0; at < bytes.length; at += 3) yield bytes.subarray(at, at + 3);
    })(),
  );
}

async function read(bytes, options) {
  const { source: text, ...opened } = await openText(source(bytes), options);
  const chunks = [];
  for await (const chunk of chunksOf(text, 5)) chunks.push(chunk);
  return {
    ...opened,
    text: Buffer.concat(chunks).toString(),
    head: Buffer.from(opened.head).toString(),
  };
}

const utf16 = (text, isBig) => {
  const bytes = Buffer.from(text, "utf16le");
  return isBig ? bytes.swap16() : bytes;
};

describe("openText", () => {
  it.each([
    ["UTF-8", Buffer.from(TEXT), "utf-8", 0],
    ["UTF-8 with a byte-order mark", Buffer.from(`\ufeff${TEXT}`), "utf-8", 3],
    ["UTF-16 as Windows writes it", utf16(`\ufeff${TEXT}`), "utf-16le", undefined],
    ["big-endian UTF-16", utf16(`\ufeff${TEXT}`, true), "utf-16be", undefined],
    ["UTF-16 without a mark", utf16(TEXT), "utf-16le", undefined],
  ])("reads %s", async (_, bytes, encoding, start) => {
    const opened = await read(bytes);
    expect(opened).toMatchObject({
      compression: "none",
      isWhole: true,
      encoding,
      lineEnd: "\n",
      start,
      text: TEXT,
      head: TEXT,
    });
  });

  it("decodes the specified encoding", async () => {
    const bytes = Buffer.from("city\nZ\u00fcrich\n", "latin1");
    expect((await read(bytes, { encoding: "windows-1252" })).text).toBe("city\nZ\u00fcrich\n");
    await expect(read(bytes, { encoding: "klingon" })).rejects.toMatchObject({
      code: "invalid-option",
    });
  });

  it("detects gzip and reads all of its members", async () => {
    const bytes = Buffer.concat([zlib.gzipSync(TEXT), zlib.gzipSync("more\n")]);
    expect(await read(bytes)).toMatchObject({
      compression: "gzip",
      text: `${TEXT}more\n`,
      start: undefined,
    });
    await expect(read(bytes.subarray(0, 30))).rejects.toMatchObject({ code: "invalid-input" });
  });

  it("rejects truncated zstd", async () => {
    await expect(read(Buffer.from("28b52ffd", "hex"))).rejects.toThrow(/truncated/);
  });

  it("detects CR line ends, but not in a progress bar", async () => {
    expect((await read(Buffer.from("city\rRome\r"))).lineEnd).toBe("\r");
    expect((await read(Buffer.from("10 %\r20 %\rdone\n"))).lineEnd).toBe("\n");
    expect((await read(Buffer.from("{}\r{}\n"))).lineEnd).toBe("\r");
  });

  const tar = `data.csv${"\0".repeat(249)}ustar\x0000${"\0".repeat(247)}a,b\n`;
  it.each([
    ["a ZIP archive", "PK\x03\x04\x14\0"],
    ["bzip2", "BZh91AY&SY\xc1\xc0\x80\xe2\0\0\x01A"],
    ["Parquet", "PAR1\x15\x04\x15\x80"],
    ["bzip2 with an early line feed", "BZh91AY&SY\xc1\n\x80\xe2\0\0"],
    ["Parquet with an early line feed", "PAR1\x15\x04\x15d\x15DL\x15\n\x15\0"],
    ["ORC", "ORC\n\x0b\n\x03\0\0"],
    ["a PDF document", "%PDF-1.7\n"],
    ["Arrow", "ARROW1\0\0"],
    ["a tar archive", tar],
    ["a program", "\x7fELF\x02\x01\x01\0\n"],
    ["random bytes", "\x9c\x11\xe3\x05\n"],
  ])("rejects %s as binary data, also inside gzip", async (_, start) => {
    const bytes = Buffer.from(start, "latin1");
    for (const isLive of [false, true]) {
      await expect(read(bytes, { isLive })).rejects.toThrow("binary data");
      const compressed = read(zlib.gzipSync(bytes), { compression: "gzip", isLive });
      await expect(compressed).rejects.toThrow("binary data");
    }
  });

  it.each(["ORC\nELF\n", "ORCID,name\n", "PAR1,PAR2\n", "a\x01b\n", "\0\0\0rotated log\n"])(
    "accepts %j as text",
    async (text) => expect((await read(Buffer.from(text))).text).toBe(text),
  );

  it('reads zero bytes with compression: "none"', async () => {
    expect((await read(Buffer.from("ab\0c\n"), { compression: "none" })).text).toBe("ab\0c\n");
  });
});

describe.each([1, 200_000])("two compressed parts of %i lines", (count) => {
  const text = Array.from({ length: count }, (_, at) => `${at * 7_919}\n`).join("");
  const member = zlib.gzipSync(text);
  const whole = async (...parts) => {
    const { source: bytes } = await openText(chunkSource(Readable.from([Buffer.concat(parts)])));
    return Buffer.concat(await Array.fromAsync(chunksOf(bytes, 65_536))).toString();
  };

  it.each([1, 512, 600_000])("are rejected with %i zero bytes between them", async (zeros) => {
    const reading = whole(member, Buffer.alloc(zeros), member);
    await expect(reading).rejects.toMatchObject({ code: "invalid-input" });
  });

  it("may be padded with zero bytes", async () => {
    expect(await whole(member, member, Buffer.alloc(600_000))).toBe(text + text);
  });

  it("may each follow a skippable zstd frame", async () => {
    const parts = [Buffer.from("502a4d180400000000000000", "hex"), zlib.zstdCompressSync(text)];
    expect(await whole(...parts, ...parts)).toBe(text + text);
  });
});

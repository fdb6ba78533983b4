import { Readable } from "node:stream";
import { readRecords, type RecordFormat } from "@quorate/records";
import { describe, expect, it } from "vitest";
import { csvRows, filesSource, textLines } from "../../../src/files.ts";
import { linesSource } from "../../../src/lines.ts";
import { append, batchesOf, diskWith, Follower, positionsOf, recordsOf } from "./reading.ts";

interface Encoding {
  readonly name: string;
  /** The `encoding` option. Without it, the byte-order mark decides. */
  readonly option?: string;
  readonly city: string;
  readonly encode: (text: string) => Buffer;
}

/** The second byte of 區 is "^" in ASCII, and 𠀀 has four bytes, two of them digits. */
const GB18030: Readonly<Record<string, string>> = { 北: "b1b1", 區: "855e", 𠀀: "95328236" };

const ENCODINGS: readonly Encoding[] = [
  { name: "UTF-8", city: "北區𠀀", encode: (text) => Buffer.from(text) },
  { name: "UTF-8 with a mark", city: "北區𠀀", encode: (text) => Buffer.from(`\ufeff${text}`) },
  // U+0A0D has the bytes of CR and LF.
  { name: "UTF-16LE", city: "\u0a0d𠀀", encode: (text) => Buffer.from(`\ufeff${text}`, "utf16le") },
  {
    name: "UTF-16BE",
    city: "\u0a0d𠀀",
    encode: (text) => Buffer.from(`\ufeff${text}`, "utf16le").swap16(),
  },
  {
    name: "GB18030",
    option: "gb18030",
    city: "北區𠀀",
    encode: (text) =>
      Buffer.concat(
        Array.from(text, (one) =>
          GB18030[one] ? Buffer.from(GB18030[one], "hex") : Buffer.from(one),
        ),
      ),
  },
  {
    name: "Windows-1252",
    option: "windows-1252",
    city: "Zürich€",
    encode: (text) => Buffer.from(text.replaceAll("€", "\x80"), "latin1"),
  },
];

const CASES = ENCODINGS.flatMap((encoding) =>
  ["\n", "\r\n", "\r", "\r\r\n"].flatMap((end) =>
    (["textLines", "csvRows"] as const).map((kind) => ({ ...encoding, end, kind })),
  ),
);

describe.each(CASES)(
  "$kind of $name with $end line ends",
  ({ option, city, encode, end, kind }) => {
    const textOptions = { encoding: option };
    const format: RecordFormat<unknown> =
      kind === "csvRows" ? csvRows(textOptions) : textLines(textOptions);
    const options = { directory: "/in", format };
    const rows = ["city,n", `${city},1`, "Oslo,2500", `${city},3`];
    const bytes = encode(rows.map((row) => row + end).join(""));
    const expected =
      kind === "textLines"
        ? rows
        : rows.slice(1).map((row) => ({ city: row.split(",")[0], n: row.split(",")[1] }));
    const cuts = Array.from(bytes, (_, at) => at);

    it("reads the same as readRecords from files and streams, and nothing from an empty file", async () => {
      expect(await Readable.from(readRecords(Readable.from([bytes]), format)).toArray()).toEqual(
        expected,
      );
      const disk = await diskWith({ empty: "", full: bytes, mark: encode("") });
      expect(await recordsOf(disk, options)).toEqual(expected);
      const singleBytes = Array.from(bytes, (byte) => Buffer.from([byte]));
      const batches = await batchesOf(linesSource(Readable.from(singleBytes), { format }));
      expect(batches.flatMap(({ records }) => records)).toEqual(expected);
      const none = await batchesOf(linesSource(Readable.from([encode("")]), { format }));
      expect(none.flatMap(({ records }) => records)).toEqual([]);
    });

    it("resumes exactly from the position of any batch", async () => {
      const disk = await diskWith({ a: bytes });
      const batches = await batchesOf(
        filesSource({ ...options, readBytes: 7 }, { fileSystem: disk }),
      );
      for (let count = 1; count <= batches.length; count++) {
        const done = batches.slice(0, count);
        const rest = await recordsOf(disk, options, positionsOf(done));
        expect([...done.flatMap(({ records }) => records), ...rest]).toEqual(expected);
      }
    });

    it("reads whole records when a write ends at any byte", async () => {
      for (const cut of cuts) {
        const disk = await diskWith({ a: bytes.subarray(0, cut) });
        const first = await Follower.start(disk, options);
        await first.poll(2);
        const checkpoint = { records: first.records, positions: positionsOf(first.batches) };
        const waiting = { ...options, lastLine: "wait" } as const;
        const firstRun = await batchesOf(filesSource(waiting, { fileSystem: disk }));
        await append(disk, "a", bytes.subarray(cut));

        await first.poll(2);
        expect(first.records, `followed, cut at ${cut}`).toEqual(expected);
        const restarted = await Follower.start(disk, options, checkpoint.positions);
        await restarted.poll(2);
        expect([...checkpoint.records, ...restarted.records], `restarted, cut at ${cut}`).toEqual(
          expected,
        );
        const secondRun = await recordsOf(disk, waiting, positionsOf(firstRun));
        const both = [...firstRun.flatMap(({ records }) => records), ...secondRun];
        expect(both, `two runs, cut at ${cut}`).toEqual(expected);
      }
    });
  },
);

it("resumes a large UTF-16 file without decoding it from its start", async () => {
  const line = `${"x".repeat(999)}\n`;
  const disk = await diskWith({ a: Buffer.from(`\ufeff${line.repeat(2_000)}`, "utf16le") });
  const options = { directory: "/in", format: textLines() };
  const positions = positionsOf(await batchesOf(filesSource(options, { fileSystem: disk })));
  await append(disk, "a", Buffer.from("北京\n", "utf16le"));
  // Wider characters in the middle would shift all later offsets, if that part were decoded again.
  const file = await disk.open("/in/a");
  await file.write(Buffer.from("北\n".repeat(100), "utf16le"), 2_000_000);
  expect(await recordsOf(disk, options, positions)).toEqual(["北京"]);
});

it("follows UTF-16 and GB18030 logs whose writes end inside a character", async () => {
  for (const { option, city, encode } of ENCODINGS) {
    const bytes = encode(`Rome 100\r\nOslo ${city}`);
    const whole = encode(`Rome 100\r\nOslo ${city}\r\n`);
    const disk = await diskWith({ a: bytes.subarray(0, -1) });
    const format = textLines({ encoding: option });
    const follower = await Follower.start(disk, { directory: "/in", format });
    await follower.poll(2);
    await append(disk, "a", whole.subarray(bytes.length - 1));
    await follower.poll();
    expect(follower.records).toEqual(["Rome 100", `Oslo ${city}`]);
  }
});

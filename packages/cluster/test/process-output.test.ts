import { once } from "node:events";
import { PassThrough, Writable } from "node:stream";
import { describe, expect, it } from "vitest";
import {
  MAX_BUFFERED_BYTES,
  MAX_LINE_CHARACTERS,
  OutputPrinter,
  readLines,
} from "../src/supervisor/process-output.ts";

async function linesOf(chunks: readonly (string | Uint8Array)[]): Promise<string[]> {
  const stream = new PassThrough();
  const lines: string[] = [];
  readLines(stream, (line) => lines.push(line));
  for (const chunk of chunks) stream.write(chunk);
  await once(stream.end(), "close");
  return lines;
}

describe("reading a process's output", () => {
  it("joins lines and characters that are split across chunks", async () => {
    const bytes = Buffer.from("é");
    const chunks = ["one\r\ncaf", bytes.subarray(0, 1), bytes.subarray(1), "\nlast"];
    expect(await linesOf(chunks)).toEqual(["one", "café", "last"]);
  });

  it("truncates only lines above the limit, and continues with the next line", async () => {
    const full = "x".repeat(MAX_LINE_CHARACTERS);
    const lines = await linesOf([`${full}\n`, full, full, full, "\nnext\n"]);
    expect(lines).toEqual([full, `${full} [truncated]`, "next"]);
  });
});

describe("printing a process's output", () => {
  it("prefixes the name, escapes control characters and redraws a screen once", async () => {
    const calls: string[] = [];
    const printer = new OutputPrinter(
      new Writable({ write: (chunk, _, done) => (calls.push(String(chunk)), done()) }),
    );
    printer.around((write) => {
      calls.push("erase");
      write();
      calls.push("redraw");
    });
    printer.print("s1", "\u001b[2J\r100%s\u202e");
    printer.print("s2", "a\tb");
    await Promise.resolve();
    expect(calls).toEqual(["erase", "[s1] \\u001b[2J\\u000d100%s\\u202e\n[s2] a\tb\n", "redraw"]);
  });

  it("drops and counts lines while the destination is blocked", async () => {
    let text = "";
    let unblock: (() => void) | undefined;
    const destination = new Writable({
      write: (chunk, _, done) => {
        text += String(chunk);
        unblock = done;
      },
    });
    const printer = new OutputPrinter(destination);
    for (let count = 0; count < 10_000; count++) printer.print("s1", "x".repeat(1_000));
    await Promise.resolve();
    expect(destination.writableLength).toBeLessThan(MAX_BUFFERED_BYTES + MAX_LINE_CHARACTERS);
    const printed = text.trimEnd().split("\n").length;
    unblock?.();
    printer.print("s1", "later");
    await Promise.resolve();
    expect(text).toContain(`dropped ${10_000 - printed} lines`);
    expect(text.endsWith("[s1] later\n")).toBe(true);
  });
});

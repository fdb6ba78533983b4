import * as fc from "fast-check";
import { PassThrough } from "node:stream";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { asJson, printableStrings, showRedrawn } from "../src/gateway/commands/terminal.ts";
import { stderrPrinter } from "../src/supervisor/process-output.ts";

// Clears the screen (with ESC and with a C1 control), rings the bell, and reverses the text.
const HOSTILE = "\u001b[2J\u009b2J\u0007\r\n\u202eeton";

const character = fc.nat(0xffff).map((code) => String.fromCharCode(code));

describe("user data printed to a terminal", () => {
  it("contains no control characters", () => {
    const { district, orders } = printableStrings({ district: `Altona${HOSTILE}`, orders: 7 });
    expect([district, orders]).toEqual([
      String.raw`Altona\u001b[2J\u009b2J\u0007\u000d\u000a\u202eeton`,
      7,
    ]);
    expect(printableStrings(["Zürich", "東京", "👩‍🍳"])).toEqual(["Zürich", "東京", "👩‍🍳"]);
  });

  it("round-trips through JSON that contains no control characters", async () => {
    await fc.assert(
      fc.property(fc.string({ unit: character }), (text) => {
        const value = { [text + HOSTILE]: [text, HOSTILE, null] };
        expect(JSON.parse(asJson(value))).toEqual(value);
        expect(asJson(value)).not.toMatch(/[\p{Cc}\u202E]/u);
      }),
    );
  });
});

describe("a redrawn screen", () => {
  it("is erased before a supervised process's output, and drawn again after it", async () => {
    let written = "";
    const write = (text: unknown): boolean => (written += String(text)) !== "";
    vi.spyOn(process.stderr, "write").mockImplementation(write);
    onTestFinished(() => void vi.restoreAllMocks());
    const output = Object.assign(new PassThrough(), { isTTY: true, columns: 80, rows: 24, write });
    const stop = { received: new Promise<never>(() => {}), isReceived: false };
    const poll = async (): Promise<string> => {
      if (written.includes("SCREEN")) {
        stderrPrinter().print("s1", "hello");
        stop.isReceived = true;
      }
      return "SCREEN";
    };
    const view = { screen: String, line: String, redrawMs: 0, lineMs: 0 };
    await showRedrawn(output as unknown as NodeJS.WriteStream, view, poll, stop);
    expect(written).toMatch(/SCREEN\n[^]*\[2K[^]*\[s1\] hello\n[^]*SCREEN\n/);
  });
});

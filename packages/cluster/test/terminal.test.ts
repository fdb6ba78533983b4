import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { asJson, printable } from "../src/gateway/commands/terminal.ts";

// Clears the screen (with ESC and with a C1 control), rings the bell, and reverses the text.
const HOSTILE = "\u001b[2J\u009b2J\u0007\r\n\u202eeton";

const character = fc.nat(0xffff).map((code) => String.fromCharCode(code));

describe("user data printed to a terminal", () => {
  it("contains no control characters", () => {
    const { district, orders } = printable({ district: `Altona${HOSTILE}`, orders: 7 });
    expect([district, orders]).toEqual(["Altona�[2J�2J����eton", 7]);
    expect(printable(["Zürich", "東京", "👩‍🍳"])).toEqual(["Zürich", "東京", "👩‍🍳"]);
  });

  it("round-trips through JSON that contains no control characters", () => {
    fc.assert(
      fc.property(fc.string({ unit: character }), (text) => {
        const value = { [text + HOSTILE]: [text, HOSTILE, null] };
        expect(JSON.parse(asJson(value))).toEqual(value);
        expect(asJson(value)).not.toMatch(/[\p{Cc}\u202E]/u);
      }),
    );
  });
});

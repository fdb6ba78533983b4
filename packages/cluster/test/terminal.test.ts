import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { asJson, printable } from "../src/gateway/commands/terminal.ts";

// Clears the screen, sets the window's title (by one character of C1, too), turns the direction.
const NASTY = "\u001b[2J\u009b2J\u0007\r\n\u202eeton";

const character = fc.nat(0xffff).map((code) => String.fromCharCode(code));

describe("what people sent, on a terminal", () => {
  it("holds no character that the terminal obeys", () => {
    const { district, orders } = printable({ district: `Altona${NASTY}`, orders: 7 });
    expect([district, orders]).toEqual(["Altona�[2J�2J����eton", 7]);
    expect(printable(["Zürich", "東京", "👩‍🍳"])).toEqual(["Zürich", "東京", "👩‍🍳"]);
  });

  it("is the same value as JSON, without such a character", () => {
    fc.assert(
      fc.property(fc.string({ unit: character }), (text) => {
        const value = { [text + NASTY]: [text, NASTY, null] };
        expect(JSON.parse(asJson(value))).toEqual(value);
        expect(asJson(value)).not.toMatch(/[\p{Cc}\u202E]/u);
      }),
    );
  });
});

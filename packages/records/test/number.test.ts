import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { numberReader, numberReaderOf } from "../src/number.ts";

const GERMAN = { decimal: ",", thousands: "." };

describe("numberReader", () => {
  it("reads back every number that JavaScript prints", async () => {
    const read = numberReader();
    await fc.assert(
      fc.property(fc.double({ noNaN: true, noDefaultInfinity: true }), (number) => {
        fc.pre(
          Number.isSafeInteger(number) || !Number.isInteger(number) || Math.abs(number) >= 1e21,
        );
        expect(read(String(number))).toBe(number === 0 ? 0 : number);
      }),
    );
  });

  it.each([
    [" 30 ", {}, 30],
    ["+.5", {}, 0.5],
    ["\uff0d\uff11\uff12\uff0e\uff15", {}, -12.5],
    ["\uff11\uff0c\uff12\uff13\uff14", { thousands: "," }, 1234],
    ["\u22125", {}, -5],
    ["1.234.567,5", GERMAN, 1_234_567.5],
    ["1\u00a0250.50", {}, 1250.5],
    ["1,250.50", {}, 1250.5],
    ["-1,250,000", {}, -1_250_000],
    ["1.250,50", { decimal: "," }, 1250.5],
    ["1234,5", GERMAN, 1234.5],
    ["1,234", { thousands: "," }, 1234],
    ["1\u202f234,5", { decimal: ",", thousands: " " }, 1234.5],
    ["1\u2019234.5", { thousands: "'" }, 1234.5],
  ])("reads %s", (text, format, number) => {
    expect(numberReader(format)(text)).toBe(number);
  });

  it.each([
    ["", {}, "an empty field is not a number"],
    ["n/a", {}, '"n/a" is not a number'],
    ["1,234", {}, '"1,234" is not a number; set the decimal and thousands options'],
    ["1.5", { decimal: "," }, '"1.5" is not a number'],
    ["1.250,50", {}, "is not a number"],
    ["12,50.5", {}, "is not a number"],
    ["1.250", { decimal: "," }, "is not a number"],
    ["1.23", GERMAN, '"1.23" is not a number'],
    ["10\u00b2", {}, "is not a number"],
    ["0x10", {}, "is not a number"],
    ["Infinity", {}, "is not a number"],
    ["12345678901234567890", {}, "read it as text"],
  ])("rejects %s", (text, format, message) => {
    expect(() => numberReader(format)(text)).toThrow(message);
  });
});

describe("a number in CSV with semicolons, without decimal", () => {
  const read = numberReaderOf({}, ";");

  it("has the value that was written in either convention, or is rejected as ambiguous", async () => {
    const written = fc.record({
      value: fc
        .integer()
        .chain((units) => fc.constantFrom(...[1, 10, 100, 1e3, 1e4].map((by) => units / by))),
      locale: fc.constantFrom("en-US", "de-DE"),
      useGrouping: fc.boolean(),
    });
    const property = fc.property(written, ({ value, locale, useGrouping }) => {
      const text = value.toLocaleString(locale, { useGrouping, maximumFractionDigits: 4 });
      const other = /^-?[1-9]\d{0,2}[.,]\d{3}$/.test(text);
      if (other) expect(() => read(text)).toThrow('set decimal: "."');
      else expect(read(text)).toBe(value);
    });
    await fc.assert(property, { seed: 148, numRuns: 1_000 });
  });

  it("may have spaces between thousands", () => expect(read("1\u00a0250,50")).toBe(1250.5));

  it.each(["291.072", "291,072"])("rejects %s until decimal is set", (text) => {
    expect(() => read(text)).toThrow("could be a fraction or thousands");
    expect(numberReaderOf({ decimal: text[3] }, ";")(text)).toBe(291.072);
  });
});

import * as fc from "fast-check";
import { expect, it } from "vitest";
import { printable } from "../src/command-line/index.ts";

it("printable escapes control characters, separators and bidi controls, but no other text", () => {
  expect(printable("\u001B[2J\u009B\n\u2028\u202E\u2066\u061C")).toBe(
    String.raw`\u001b[2J\u009b\u000a\u2028\u202e\u2066\u061c`,
  );
  expect(printable("Zürich\t東京 👩‍🍳")).toBe("Zürich\t東京 👩‍🍳");
});

it("printable leaves JSON valid, with the same value", async () => {
  const unit = fc.nat(0x20ff).map((code) => String.fromCharCode(code));
  await fc.assert(
    fc.property(fc.string({ unit }), (text) => {
      expect(JSON.parse(printable(JSON.stringify(text)))).toBe(text);
    }),
  );
});

import { expect, it } from "vitest";
import { ClientResults } from "../src/replicate/client/client-results.ts";
import { encodeResult } from "../src/replicate/client/protocol.ts";

it("holds no more bytes for a client's results than their encodings have", () => {
  const values = [undefined, 7, "soup".repeat(50)];
  const results = new ClientResults();
  results.set(
    "ada",
    1,
    values.map((value) => ({ threw: false, value })),
  );

  const stored = results.get("ada", 1)!;
  expect(stored).toEqual(values.map((value) => encodeResult(false, value)));
  const buffers = [...new Set(stored.map(({ buffer }) => buffer))];
  expect(buffers.map(({ byteLength }) => byteLength)).toEqual([Buffer.concat(stored).length]);
  expect(results.get("ada", 2)).toBeUndefined();
});

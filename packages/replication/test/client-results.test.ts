import { expect, it } from "vitest";
import { ClientResults } from "../src/replicate/server/client-results.ts";
import {
  encodeResult,
  ResultEncoder,
  splitResults,
} from "../src/replicate/entries/sent-results.ts";

it("holds no more bytes for a client's results than their encodings have", () => {
  const values = [undefined, 7, "soup".repeat(50)];
  const results = new ClientResults();
  const encoder = new ResultEncoder();
  const returned = values.map((value) => ({ hasRun: true, value: encoder.encode(value) }));
  results.set("ada", 1, encoder.finish(returned));

  const stored = splitResults(results.get("ada", 1)!);
  expect(stored).toEqual(values.map((value) => new Uint8Array(encodeResult(false, value))));
  const buffers = [...new Set(stored.map(({ buffer }) => buffer))];
  expect(buffers.map(({ byteLength }) => byteLength)).toEqual([Buffer.concat(stored).length]);
  expect(results.get("ada", 2)).toBeUndefined();
});

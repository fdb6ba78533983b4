import { expect, it } from "vitest";
import { pageValues } from "../src/parquet/page-values.ts";

it("decodes a page in the ALP encoding", () => {
  const header = [0, 0, 3, 2, 0, 0, 0, 4, 0, 0, 0];
  // The exponent 1, no exceptions, the base 15, and two differences of 8 bits.
  const vector = [1, 0, 0, 0, 15, 0, 0, 0, 8, 0, 10];
  const page = Uint8Array.of(...header, ...vector);
  const values = pageValues(page, 2, "ALP", { name: "n", type: "FLOAT" });
  expect(values.slice(0, 2)).toEqual(Float32Array.of(1.5, 2.5));
});

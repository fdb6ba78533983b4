import { createHash } from "node:crypto";
import { describe, expect, it } from "vitest";
import { createKetama } from "../src/index.ts";
import type { PlacedLocator } from "../src/placed-locator.ts";
import { KETAMA_SERVERS } from "./vectors/ketama-cases.ts";

describe("ketama", () => {
  it("matches the checksum in libketama's test.sh, which covers a million keys", () => {
    const ketama = createKetama({ nodes: KETAMA_SERVERS, client: "libketama" });
    const { starts } = (ketama as PlacedLocator).segments() ?? { starts: new Float64Array() };
    const points = Array.from(starts.subarray(1), (start) => start - 1);
    const digest = createHash("md5").update("\n");
    for (let key = 0; key < 1_000_000; key++) {
      const hash = ketama.hashOf(String(key)) as number;
      digest.update(`${hash} ${pointAfter(points, hash)} ${ketama.locateHash(hash)}\n`);
    }
    expect(digest.digest("hex")).toBe("5672b131391f5aa2b280936aec1eea74");
  });
});

function pointAfter(points: readonly number[], hash: number): number {
  let low = 0;
  let high = points.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((points[middle] as number) < hash) low = middle + 1;
    else high = middle;
  }
  return points[low % points.length] as number;
}

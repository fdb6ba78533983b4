import { describe, expect, it } from "vitest";
import { Lab, type Rows } from "./lab.ts";

const packages = import.meta.glob<Rows>("./*.rows.ts", { eager: true, import: "rows" });

describe.each(Object.entries(packages))("%s at 8 Mbit/s", (_, { transfers, freezes }) => {
  for (const row of transfers) {
    it(`${row.name} takes at most twice its bytes`, async () => {
      const { bytes } = await new Lab().measure(row);
      expect(bytes).toBeGreaterThan(row.bytes / 2);
      expect(bytes).toBeLessThanOrEqual(2 * row.bytes);
    });
  }

  for (const row of freezes) {
    it(`${row.name} leaves the failing node within ${row.withinMs} ms`, async () => {
      expect((await new Lab().measure(row)).ms).toBeLessThanOrEqual(row.withinMs);
    });
  }
});

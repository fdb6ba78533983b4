// The rows of keeper, mapreduce and the outbox are in those packages, whose test fixtures they need.
import { describe } from "vitest";
import { type Rows, slowLinkCases } from "@quorate/test-kit/slow-link-cases";

const packages = import.meta.glob<Rows>("./*.rows.ts", { eager: true, import: "rows" });

describe.each(Object.entries(packages))("%s at 8 Mbit/s", (_, rows) => {
  slowLinkCases(rows);
});

import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import {
  emittedCodes,
  listedCodes,
  WARNINGS_PAGE,
  withWarningTable,
} from "../src/warning-table.ts";

it("warning-codes.ts lists exactly the codes that the packages emit", () => {
  expect(listedCodes()).toEqual(emittedCodes());
});

it("the table of warnings is current; `pnpm docs:warnings` regenerates it", () => {
  const page = readFileSync(WARNINGS_PAGE, "utf8");
  expect(page).toContain("`QUORATE_NODE_FAILED`");
  expect(page).toBe(withWarningTable(page));
});

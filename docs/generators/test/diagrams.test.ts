import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { DIAGRAM_DIRECTORY, DIAGRAMS } from "../src/diagrams/diagrams.ts";

describe("the pictures of docs/how-it-works", () => {
  it.each(Object.entries(DIAGRAMS))("%s shows what a fresh run does", async (file, draw) => {
    const committed = readFileSync(join(DIAGRAM_DIRECTORY, file), "utf8");
    expect(committed, "run `pnpm docs:diagrams`, and check the page's text").toBe(await draw());
  });

  it("are all drawn from a run", () => {
    expect(readdirSync(DIAGRAM_DIRECTORY).toSorted()).toEqual(Object.keys(DIAGRAMS).toSorted());
  });
});

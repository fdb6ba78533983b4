import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { ROOT } from "@quorate/packaging/workspace";
import { expect, it } from "vitest";

const README = readFileSync(join(ROOT, "README.md"), "utf8");
const ROWS = /^## Speed\n([^]*?)^## /m
  .exec(README)[1]
  .match(/^\|.*/gm)
  .slice(2)
  .map((row) => {
    const [ours, theirs, ahead] = row.split("|").slice(-4);
    const figureIn = (cell) => Number(/\d[\d,.]*/.exec(cell)[0].replaceAll(",", ""));
    return { figures: [figureIn(ours), figureIn(theirs)], ahead: ahead.trim() };
  });

const isRounded = (figure, value) => [2, 3].some((n) => Number(value.toPrecision(n)) === figure);

it.each(ROWS)("the README's figures $figures are from one case of a stored report", (row) => {
  const [ours, theirs] = row.figures;
  const cases = globSync(join(ROOT, "docs/benchmarks/*.json"))
    .flatMap((path) => JSON.parse(readFileSync(path, "utf8")).rows)
    .filter(({ value }) => isRounded(ours, value))
    .filter(({ peers }) => Object.values(peers).some((value) => isRounded(theirs, value)));
  expect(cases).not.toEqual([]);
});

it.each(ROWS)("the README calls $figures level exactly if they are within a quarter", (row) => {
  expect(row.ahead === "level").toBe(Math.max(...row.figures) <= 1.25 * Math.min(...row.figures));
});

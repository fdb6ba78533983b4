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

const CASES = globSync(join(ROOT, "docs/benchmarks/*.json")).flatMap(
  (path) => JSON.parse(readFileSync(path, "utf8")).rows,
);
/** A report also lists Quorate's other algorithms and layers among a case's peers. */
const OWN = /Quorate|replicate\(\)|bare Raft/;

const isRate = ({ unit }) => unit.endsWith("/s");

/** The figure of a case's fastest peer: the highest rate, or the shortest time. */
function fastestPeerOf(measured) {
  const figures = Object.entries(measured.peers)
    .filter(([name]) => !OWN.test(name))
    .map(([, figure]) => figure);
  return isRate(measured) ? Math.max(...figures) : Math.min(...figures);
}

function caseOf({ figures: [ours, theirs] }) {
  return CASES.find(
    (each) => isRounded(ours, each.value) && isRounded(theirs, fastestPeerOf(each)),
  );
}

it.each(ROWS)("the README's figures $figures are those of a case and its fastest peer", (row) => {
  expect(caseOf(row)).toBeDefined();
});

it.each(ROWS.filter(({ ahead }) => ahead !== "level"))(
  "the README names the faster side of $figures",
  (row) => {
    const [ours, theirs] = row.figures;
    const isAhead = isRate(caseOf(row)) ? ours > theirs : ours < theirs;
    expect(row.ahead).toBe(isAhead ? "Quorate" : "the peer");
  },
);

it.each(ROWS)("the README calls $figures level exactly if they are within a quarter", (row) => {
  expect(row.ahead === "level").toBe(Math.max(...row.figures) <= 1.25 * Math.min(...row.figures));
});

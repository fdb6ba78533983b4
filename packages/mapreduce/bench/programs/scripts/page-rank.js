import { readFileSync, writeFileSync } from "node:fs";
import { DAMPING, pages, ROUNDS, storesRounds } from "../workload.js";
import { forEachRow } from "./rows.js";

const links = new Map();
await forEachRow("links", ["source", "target"], ([source, target]) => {
  const targets = links.get(Number(source));
  if (targets) targets.push(Number(target));
  else links.set(Number(source), [Number(target)]);
});

const ranks = new Map(Array.from(links.keys(), (page) => [page, 1 / pages]));
for (let round = 0; round < ROUNDS; round++) {
  if (storesRounds) storeAndLoad(`${process.argv[4]}.${round}`);
  const received = new Map();
  for (const [page, targets] of links) {
    const share = ranks.get(page) / targets.length;
    for (const target of targets) received.set(target, (received.get(target) ?? 0) + share);
  }
  for (const page of links.keys()) {
    ranks.set(page, (1 - DAMPING) / pages + DAMPING * (received.get(page) ?? 0));
  }
}

function storeAndLoad(path) {
  const rows = Array.from(links, ([page, targets]) => ({ page, rank: ranks.get(page), targets }));
  writeFileSync(path, rows.map((row) => JSON.stringify(row)).join("\n"), { flush: true });
  for (const line of readFileSync(path, "utf8").split("\n")) {
    const { page, rank, targets } = JSON.parse(line);
    links.set(page, targets);
    ranks.set(page, rank);
  }
}

export default Array.from(ranks, ([page, rank]) => ({ page, rank }));

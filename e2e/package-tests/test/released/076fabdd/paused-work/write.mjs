// Writes a checkpoint in which each branch has emitted 0 and 1, and waits for the call with 2.
import { deepEqual } from "node:assert/strict";
import { mkdirSync, writeFileSync } from "node:fs";
import { NUMBERS, start } from "./program.mjs";

mkdirSync("stored/input");
writeFileSync("stored/input/a.csv", `n,text\n${NUMBERS.map((n) => `${n},a\n`).join("")}`);
const allStuck = Promise.withResolvers();
let stuck = 0;
const { run, output } = start("stored", [{ records: NUMBERS, position: "delivered" }], async (n) => {
  if (n < 2) return n;
  if (++stuck === 3) allStuck.resolve();
  return new Promise(() => {});
});
await allStuck.promise;
await run.stop();
await run.done;
deepEqual(output, { file: [0, 1], batch: [0, 1], windows: [0, 1] });

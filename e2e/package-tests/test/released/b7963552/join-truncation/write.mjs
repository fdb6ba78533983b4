import { writeFileSync } from "node:fs";
import { setTimeout } from "node:timers/promises";
import { joinRows } from "./program.mjs";

const deleted = [];
const run = joinRows("stored/checkpoints", async ({ before }) => {
  if (before === undefined) return;
  if (deleted.push(before) === 10) void run.stop();
  await setTimeout(50);
});
await run.done;
writeFileSync("stored/deleted.json", JSON.stringify(deleted));

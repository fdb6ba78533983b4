// Writes a checkpoint after the windows have stopped waiting for `rare`, which had files on days 1
// and 4. Those are then deleted, so that only the checkpoint knows their times.
import { rmSync } from "node:fs";
import { countDays, deliver } from "./program.mjs";

for (const day of [1, 4]) deliver("stored/rare", day);
deliver("stored/steady", 11);
const run = countDays("stored", (windows) => {
  if (windows.some(({ day }) => day === 4)) void run.stop();
});
await run.done;
for (const day of [1, 4]) rmSync(`stored/rare/${day}.jsonl`);

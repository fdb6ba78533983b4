// Writes a checkpoint of logs that have an archive, a rotated file that was read, and a current file.
import { appendFileSync, mkdirSync, renameSync } from "node:fs";
import { readLogs } from "./program.mjs";

const add = (name, line) => appendFileSync(`stored/logs/${name}`, `${line}\n`);
const NAMES = {
  "a.log": (number) => `a.log.${number}`,
  "b.log": (number) => `b.log-202605011${number}`,
  "c.log": (number) => `old/c.log.${number}`,
};
mkdirSync("stored/logs/old", { recursive: true });
for (const [log, rotated] of Object.entries(NAMES)) {
  add(rotated(1), `archive of ${log}`);
  add(log, `first of ${log}`);
}
await readLogs("stored");
for (const [log, rotated] of Object.entries(NAMES)) {
  renameSync(`stored/logs/${log}`, `stored/logs/${rotated(2)}`);
  add(log, `second of ${log}`);
}
await readLogs("stored");

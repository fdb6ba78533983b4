// Writes a checkpoint that has dropped a.log, of which a backup remains in a subdirectory.
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { readLogs } from "./program.mjs";

mkdirSync("stored/logs/backup", { recursive: true });
for (const name of ["a.log", "b.log"]) writeFileSync(`stored/logs/${name}`, `${name}\n`);
await readLogs("stored");
writeFileSync("stored/logs/backup/a.log.1", "a.log\n");
rmSync("stored/logs/a.log");
await readLogs("stored");

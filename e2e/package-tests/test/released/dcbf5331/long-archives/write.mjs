// Writes a checkpoint with an archive whose header is longer than 4 KiB.
import { mkdirSync, writeFileSync } from "node:fs";
import { readLogs } from "./program.mjs";

const header = "# a setting\n".repeat(500);
mkdirSync("stored/logs", { recursive: true });
writeFileSync("stored/logs/a.log.1", `${header}archived\n`);
writeFileSync("stored/logs/a.log", `${header}read\n`);
await readLogs("stored");

// Writes a checkpoint whose windows are closed up to 29 ms. The log has a dated archive that was
// never read, and has been rotated to an unrelated name.
import { appendFileSync, mkdirSync, renameSync, writeFileSync } from "node:fs";
import { sumLog } from "./program.mjs";

mkdirSync("stored/logs", { recursive: true });
writeFileSync("stored/logs/app.log.2026-03-01", "1\n");
writeFileSync("stored/logs/app.log", "11\n");
await sumLog("stored");
appendFileSync("stored/logs/app.log", "21\n");
renameSync("stored/logs/app.log", "stored/logs/saved");
writeFileSync("stored/logs/app.log", "22\n");
await sumLog("stored");

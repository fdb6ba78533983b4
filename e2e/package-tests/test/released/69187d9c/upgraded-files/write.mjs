// Continues `0.3.0/rotated-logs` with a dated subdirectory, and a log that ends with half a line.
import { execFileSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { readLogs } from "./program.mjs";

execFileSync("tar", ["-xzf", "../../0.3.0/rotated-logs/stored.tar.gz"]);
mkdirSync("stored/logs/2026-05-01");
writeFileSync("stored/logs/2026-05-01/done.log", "archived\n");
writeFileSync("stored/logs/d.log", "whole\nhalf");
console.log(await readLogs("stored"));

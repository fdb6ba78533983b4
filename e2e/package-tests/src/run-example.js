/** `node e2e/package-tests/src/run-example.js FILE.md N`: runs the file's Nth example, after `pnpm build`. */
import { readFileSync } from "node:fs";
import { examplesIn } from "./code-blocks.ts";
import { runExample } from "./run-example.ts";

const [file, number = "1"] = process.argv.slice(2);
const example = examplesIn(readFileSync(file, "utf8"))[Number(number) - 1];
if (example === undefined) throw new Error(`${file} has no example ${number}`);
const { report, exitCode } = await runExample(example);
console.log(report);
process.exitCode = exitCode ?? 1;

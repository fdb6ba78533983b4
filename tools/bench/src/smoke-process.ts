/** The program that runs one bench file for the smoke runner and sends it the rows. */
import { runFile } from "./run-file.ts";

const [root, file] = process.argv.slice(2) as [string, string];
const rows = await runFile(root, file, { runs: 1, quick: true });
// The process must then exit by itself: a leaked timer or socket would also hang a full run.
process.send?.(rows);

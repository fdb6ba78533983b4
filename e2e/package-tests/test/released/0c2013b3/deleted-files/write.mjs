// Writes the directory `stored`: a checkpoint of two threads after the files a to d were deleted,
// and while the subdirectory `day` was missing. That subdirectory is then put back.
import { mkdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { fileCheckpoints, runProgram } from "@quorate/stream";

const run = async () => {
  const checkpoints = fileCheckpoints({ directory: "stored/checkpoints" });
  const program = new URL("program.mjs", import.meta.url);
  await (await runProgram(program, { parallelism: 2, checkpoints })).done;
};
mkdirSync("stored/in/day", { recursive: true });
for (const name of ["stays", "day/e", ..."abcd"]) writeFileSync(`stored/in/${name}`, `${name}\n`);
await run();
for (const name of "abcd") rmSync(`stored/in/${name}`);
renameSync("stored/in/day", "stored/away");
await run();
renameSync("stored/away", "stored/in/day");

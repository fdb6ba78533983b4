// Writes two files in separate runs. `older` is a copy of the checkpoints from between them that
// lists no file, so only the name of the second file shows that it is out of date.
import { cpSync } from "node:fs";
import { writeNumbers } from "./program.mjs";

await writeNumbers("stored", "current", 2);
await writeNumbers("stored", "current", 2);
cpSync("stored/current", "stored/older", { recursive: true });
await writeNumbers("stored", "current", 4);

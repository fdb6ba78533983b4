// Writes a checkpoint with the checksums of two aggregates without names.
import { summarize } from "./program.mjs";

await summarize("stored", [500, 500], ["count", "total"]);

// Writes a checkpoint with the shape of its graph and the key type of a join.
import { summarize } from "./program.mjs";

await summarize("stored", [500, 500], ["count", "total"]);

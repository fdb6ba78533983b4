import { joinRows, STORED } from "./program.mjs";

await joinRows("stored/checkpoints", STORED);

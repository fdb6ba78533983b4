// Appends to the pipeline's input, and reports each record in its committed output.
import { mkdirSync, readdirSync, readFileSync } from "node:fs";
import { appendFile } from "node:fs/promises";
import { load, ready, record } from "./drill.mjs";

load([({ id }) => appendFile("orders/log", `${JSON.stringify({ id })}\n`)], {
  success: "submitted",
});
ready();

mkdirSync("output", { recursive: true });
const seen = new Set();
setInterval(() => {
  for (const name of readdirSync("output")) {
    if (name.startsWith(".") || seen.has(name)) continue;
    seen.add(name);
    for (const id of readFileSync(`output/${name}`, "utf8").match(/.+/g) ?? []) record("done", id);
  }
}, 10);

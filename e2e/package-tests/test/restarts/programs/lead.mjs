import { setTimeout as sleep } from "node:timers/promises";
import { record } from "./drill.mjs";

/** A leader's work, which continues until its signal aborts. */
export async function lead({ signal, token }) {
  for (let tick = 0; ; tick++) {
    await sleep(10, undefined, { signal });
    record("done", `${token}-${tick}`);
  }
}

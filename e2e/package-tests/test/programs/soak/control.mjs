import { appendFileSync, openSync } from "node:fs";
import { signal } from "./steps.mjs";

/** Leaks a little of everything that the drill measures. */
export function leak() {
  const kept = new Map();
  return {
    cycle(id) {
      kept.set(`name-${id}`, { id });
      if (id % 100 !== 0) return;
      kept.set(id, Buffer.alloc(32_768));
      signal.addEventListener(`event-${id}`, () => {});
      appendFileSync(openSync(`file-${id}`, "w"), Buffer.alloc(1_024));
      appendFileSync("log.wal", Buffer.alloc(32_768));
    },
    onServer: () => kept.size,
  };
}

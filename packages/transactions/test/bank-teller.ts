/**
 * Runs concurrent transfers until it is killed, and prints a report of each as a line of JSON.
 * Arguments: a unique name, the number of concurrent transfers, and the ports of the servers.
 */
import { setTimeout } from "node:timers/promises";
import { seededRandom } from "@quorate/runtime";
import { openBank } from "./bank.ts";

/** The delay after a failure. Without it, a server that is down would cause a busy loop. */
const RETRY_MS = 100;

const [name = "", concurrency, ...ports] = process.argv.slice(2);
const { bank, transfer } = openBank(ports.map(Number));
for (;;) {
  try {
    await bank.start();
    break;
  } catch {
    await setTimeout(RETRY_MS);
  }
}

await Promise.all(
  Array.from({ length: Number(concurrency) }, async (_, client) => {
    const random = seededRandom(`${name}-${client}`);
    for (let count = 0; ; count++) {
      const report = await transfer(random, `${name}-${client}-${count}`);
      process.stdout.write(`${JSON.stringify(report)}\n`);
      if (report.kind !== "committed") await setTimeout(RETRY_MS);
    }
  }),
);

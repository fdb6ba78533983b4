// Usage: node --expose-gc main.mjs MODULE.SCENARIO CYCLES [PORT]
//
// Runs a scenario in the working directory, and prints its usage around N and 3N cycles as JSON.
// A scenario is a function of the server's port that returns:
// - `cycle(id)`, which creates, uses and removes things with new names, and throws if that fails
// - `settle()`, optionally, which waits for background cleanup
// - `onServer()`, optionally, which counts the keys or rows that the server holds
import { measure } from "./measure.mjs";

/** Logs and caches fill and empty, so one sample would depend on their phase. */
const SAMPLES_AT = [0.7, 0.77, 0.86, 0.92, 1, 2.7, 2.77, 2.86, 2.92, 3];

const [name, cycles, port] = process.argv.slice(2);
const [file, exported] = name.split(".");
const scenarios = await import(`./${file}.mjs`);
const scenario = await scenarios[exported](Number(port));

const samples = [];
let id = 0;
for (const share of SAMPLES_AT) {
  while (id < share * Number(cycles)) await scenario.cycle(id++);
  await scenario.settle?.();
  samples.push({ onServer: (await scenario.onServer?.()) ?? 0, ...(await measure()) });
}
const late = samples.splice(SAMPLES_AT.length / 2);
const { user, system } = process.cpuUsage();
const cpuSeconds = (user + system) / 1e6;
console.log(JSON.stringify({ early: samples, late, cpuSeconds }));
process.exit();

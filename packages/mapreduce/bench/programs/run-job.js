import { runJob } from "@quorate/mapreduce";

// Runs one job of this directory with the built package, and prints its result.
const [job, input, output, options] = process.argv.slice(2);
const module = new URL(`${job}.js`, import.meta.url);
const result = await runJob(module, { input, output, ...JSON.parse(options) });
console.log(JSON.stringify(result));

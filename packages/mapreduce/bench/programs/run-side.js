import { readFileSync, writeFileSync } from "node:fs";

// Runs one side of an everyday job, and prints the CPU time and peak memory of the process.
// Every side reads the files of `workload.js`, and writes JSON lines.
const [side, name, output, threads] = process.argv.slice(2);

const SIDES = {
  async quorate() {
    const { runJob } = await import("@quorate/mapreduce");
    await runJob(new URL(`jobs/${name}.js`, import.meta.url), { output, workers: Number(threads) });
  },
  async script() {
    const { default: rows, write } = await import(`./scripts/${name}.js`);
    if (write) return write(output);
    writeFileSync(output, rows.map((row) => `${JSON.stringify(row)}\n`).join(""));
  },
  async duckdb() {
    const { DuckDBInstance } = await import("@duckdb/node-api");
    const { COPY_OPTIONS, QUERIES } = await import("./queries.js");
    const connection = await (await DuckDBInstance.create(":memory:", { threads })).connect();
    const options = COPY_OPTIONS[name] ?? "format json";
    await connection.run(`copy (${QUERIES[name]}) to '${output}' (${options})`);
  },
};

await SIDES[side]();
const { user, system } = process.cpuUsage();
const kilobytes = /^VmHWM:\s*(\d+)/m.exec(readFileSync("/proc/self/status", "utf8"))[1];
console.log(JSON.stringify({ cpuSeconds: (user + system) / 1e6, peakRssBytes: 1_024 * kilobytes }));

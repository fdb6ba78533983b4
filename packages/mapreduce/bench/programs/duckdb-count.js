import { readFileSync } from "node:fs";
import { DuckDBInstance } from "@duckdb/node-api";

// Counts words in DuckDB with two threads, and prints the peak memory of the process.
const [input, output] = process.argv.slice(2);
const instance = await DuckDBInstance.create(":memory:", { threads: "2" });
const connection = await instance.connect();
// The delimiter is a byte that does not occur in the text, so each line is one column.
await connection.run(`
  copy (
    select word, count(*) as times
    from (
      select unnest(string_split(line, ' ')) as word
      from read_csv('${input}', columns = {'line': 'varchar'}, header = false, delim = '\\x01',
                    quote = '', escape = '', auto_detect = false)
    )
    group by word
  ) to '${output}' (format csv, delimiter '\t', header false)
`);
const kilobytes = /^VmHWM:\s*(\d+)/m.exec(readFileSync("/proc/self/status", "utf8"))[1];
console.log(JSON.stringify({ peakRssBytes: 1_024 * Number(kilobytes) }));

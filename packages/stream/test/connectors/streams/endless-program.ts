/** Writes lines to standard output until that fails, and prints the error codes. */
import { linesSink } from "../../../src/lines.ts";
import type { StreamError } from "../../../src/index.ts";

const writer = await linesSink<string>(process.stdout).open({ id: "out", subtask: 0, subtasks: 1 });
try {
  for (;;) await writer.write(["line", "another line"]);
} catch (error) {
  const { code, cause } = error as StreamError;
  console.error(`${code} ${(cause as NodeJS.ErrnoException).code}`);
}

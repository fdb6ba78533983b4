import { emitWarning } from "@quorate/runtime/internal";
import { defineMapJob, textFiles, textLines } from "../../../src/index.ts";

/** Emits a warning in each thread. */
export default defineMapJob<string>({
  name: "warning",
  input: textLines("in"),
  setup: () => emitWarning("QUORATE_TEST", "the table is old", { job: "warning" }),
  map: (record, write) => write(record.text()),
  output: textFiles(),
});

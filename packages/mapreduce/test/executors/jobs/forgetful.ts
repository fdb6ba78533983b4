import { defineMapJob, textFiles, textLines } from "../../../src/index.ts";

/** Returns its records instead of writing them, which causes a warning in each thread. */
export default defineMapJob<string>({
  name: "forgetful",
  input: textLines("in"),
  map: (record) => record.text(),
  output: textFiles(),
});

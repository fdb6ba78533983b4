import { stdout } from "node:process";
import { defineMapJob, type Job, textFiles, textLines } from "@quorate/mapreduce";

process.stdout.write("loading\n");

const job: Job = defineMapJob<string>({
  name: "noisy",
  input: textLines("unused"),
  map(record, write) {
    stdout.write("mapping\n");
    write(record.text());
  },
  output: textFiles(),
});
export default job;

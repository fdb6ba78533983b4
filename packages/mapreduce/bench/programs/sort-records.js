import { textLines } from "@quorate/mapreduce";
import { sortRecords } from "@quorate/mapreduce/jobs";

export default sortRecords({ input: textLines("replaced by the benchmark") });

import { textLines } from "@quorate/mapreduce";
import { wordCount } from "@quorate/mapreduce/jobs";

export default wordCount({ input: textLines("books") });

import { textLines } from "../../src/input/text-input.ts";
import { wordCount } from "../../src/jobs/index.ts";

export default wordCount({ input: textLines("what Hadoop gives it") });

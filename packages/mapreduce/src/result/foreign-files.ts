import { describeValue } from "@quorate/runtime/options/internal";
import { MapReduceError } from "../mapreduce-error.ts";
import { SUCCESS_NAME } from "./output-names.ts";

const PART = /(^|[/\\])part-[^/\\]*$/;
/** Markers, checksums, lists of bad records, and what Windows and Office leave in a directory. */
const LITTER = /(^|[/\\])(([._]|~\$)[^/\\]*|Thumbs\.db|desktop\.ini)$/;
/** Directories such as Hadoop's `_temporary`. A partition's name has "=". */
const WORK_DIRECTORY = /(^|[/\\])_[^/\\=]*[/\\]/;

/**
 * Checks that replacing an output deletes only what its job wrote. An output without parts is not
 * checked, because a custom `Output` may choose any names.
 *
 * @param files The paths of all files below `output`, relative to it.
 * @throws {MapReduceError} `output-exists`.
 */
export function rejectForeignFiles(output: string, files: readonly string[]): void {
  if (!files.some((file) => PART.test(file))) return;
  const isOtherResult = (file: string): boolean => file.split(/[/\\]/).indexOf(SUCCESS_NAME) > 0;
  const foreign = files.find(
    (file) =>
      isOtherResult(file) || !(PART.test(file) || LITTER.test(file) || WORK_DIRECTORY.test(file)),
  );
  if (foreign === undefined) return;
  throw new MapReduceError(
    "output-exists",
    `cannot overwrite ${output}: that would delete ${describeValue(foreign)}, which is not part of the earlier result; move it out, or delete it`,
  );
}

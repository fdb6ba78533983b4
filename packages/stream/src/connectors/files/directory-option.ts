import { urlSchemeOf } from "@quorate/records/internal";
import { is, required, type Rule } from "@quorate/runtime/options/internal";
import { StreamError } from "../../base/stream-error.ts";
import { describeUrl } from "../shared/failures.ts";

/** Rule for the `directory` option of the source and the sink. */
export const DIRECTORY: Rule & { readonly required: true } = required(is.nonEmptyString);

/** @throws {StreamError} `invalid-option` if `directory` is a URL such as `s3://bucket`. */
export function checkLocalPath(directory: string): void {
  if (urlSchemeOf(directory) === undefined) return;
  const advice = directory.startsWith("file:")
    ? "Convert it with fileURLToPath"
    : "Mount the storage as a directory, or copy the files";
  const message = `directory must be a local path, not the URL ${describeUrl(directory)}. ${advice}`;
  throw new StreamError("invalid-option", message);
}

import { urlSchemeOf } from "@quorate/records";
import { critical, is, required, type Rule } from "@quorate/runtime/options";
import { StreamError } from "../../stream-error.ts";
import { describeUrl } from "../failures.ts";

/** Rule for the `folder` option of the source and the sink. */
export const FOLDER: Rule & { readonly required: true } = required(
  critical(is.nonEmptyString, ["dir", "directory", "path", "file"]),
);

/** @throws {StreamError} `invalid-option` if `folder` is a URL such as `s3://bucket`. */
export function checkLocalPath(folder: string): void {
  if (urlSchemeOf(folder) === undefined) return;
  const advice = folder.startsWith("file:")
    ? "Convert it with fileURLToPath"
    : "Mount the storage as a directory, or copy the files";
  const message = `folder must be a local path, not the URL ${describeUrl(folder)}. ${advice}`;
  throw new StreamError("invalid-option", message);
}

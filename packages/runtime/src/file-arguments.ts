// `node:fs` is too lenient to rely on: it writes at the current offset if the position is negative
// or NaN, and truncates to 0 if the size is negative or missing.
import type { OpenOptions } from "./file-system.ts";
import { FileSystemError } from "./file-system-error.ts";
import { is, type OptionRules } from "./options/rules.ts";
import { Validator } from "./options/validator.ts";

const OPEN_RULES: OptionRules<OpenOptions> = {
  create: is.oneOf("existing", "new"),
  mode: is.integer({ min: 0 }),
  readOnly: is.boolean,
};
const OFFSET = is.integer({ min: 0 });

/** One validator for all files, so that an unknown option causes one warning. */
const validate = new Validator((message) => new TypeError(message));

export function checkOpenOptions(path: string, options: OpenOptions | undefined): OpenOptions {
  return forPath(path, () => validate.options("open", options, OPEN_RULES));
}

/** Checks the arguments of a read or a write. */
export function checkTransfer(path: string, buffer: Uint8Array, position: number): void {
  forPath(path, () => {
    validate.argument("the buffer", buffer, is.bytes);
    validate.argument("position", position, OFFSET);
  });
}

export function checkSize(path: string, size: number): void {
  forPath(path, () => validate.argument("size", size, OFFSET));
}

function forPath<T>(path: string, check: () => T): T {
  try {
    return check();
  } catch (error) {
    throw new FileSystemError("invalid-option", path, `${path}: ${(error as Error).message}`);
  }
}

import { FileSystemError } from "@quorate/runtime";
import { is, type Rule, Validator } from "@quorate/runtime/options/internal";

export const validate: Validator = new Validator(
  (message) => new FileSystemError("invalid-option", "", message),
);

export const OFFSET: Rule = is.integer({ min: 0 });

/** Same as `validate.argument`, for an operation on a file. The error names the file. */
export function validateFor(path: string, name: string, value: unknown, rule: Rule): void {
  if (rule.accepts(value)) return;
  const createError = (message: string): Error =>
    new FileSystemError("invalid-option", path, `${path}: ${message}`);
  new Validator(createError).argument(name, value, rule);
}

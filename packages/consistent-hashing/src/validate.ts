import { Validator } from "@quorate/runtime/options/internal";
import { ConsistentHashingError } from "./consistent-hashing-error.ts";

// The build inlines `@quorate/runtime`, so declaration files must not import it. The two interfaces
// below restate the types that this package's modules export to each other.

/** The values that an option or argument accepts. */
export interface ValueRule {
  readonly expected: string;
  readonly accepts: (value: unknown) => boolean;
}

interface ArgumentValidator {
  noOptions(owner: string, extra: unknown, advice: string): void;
  argument(name: string, value: unknown, rule: ValueRule): void;
  options<Options extends object>(
    owner: string,
    options: Options | undefined,
    rules: NoInfer<Readonly<Record<keyof Options, ValueRule>>>,
  ): Options;
}

/** Validates options and arguments. Throws `invalid-option`. */
export const validate: ArgumentValidator = new Validator(
  (message) => new ConsistentHashingError("invalid-option", message),
);

/**
 * Validation of options and arguments, shared by all Quorate packages. Uses no Node.js API.
 *
 * @example
 * ```ts
 * import { is, type OptionRules, Validator } from "@quorate/runtime/options/internal";
 *
 * interface StoreOptions {
 *   readonly directory?: string;
 *   readonly maxKeys?: number;
 * }
 *
 * const RULES: OptionRules<StoreOptions> = {
 *   directory: is.nonEmptyString,
 *   maxKeys: is.integer({ min: 1 }),
 * };
 * const validate = new Validator((message) => new TypeError(message));
 *
 * function openStore(options?: StoreOptions): void {
 *   const { directory, maxKeys = 1_000 } = validate.options("openStore", options, RULES);
 *   console.log(directory, maxKeys);
 * }
 *
 * openStore({ directory: "data" });
 * ```
 *
 * @packageDocumentation
 */
export { describeKind, describeValue, messageOf } from "./describe-value.ts";
export { isProgrammingError } from "./programming-error.ts";
export { CLOCK_AND_RANDOM, is, type OptionRules, required, type Rule, secret } from "./rules.ts";
export { Validator } from "./validator.ts";

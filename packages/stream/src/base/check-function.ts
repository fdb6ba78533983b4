import { is } from "@quorate/runtime/options/internal";
import { StreamError, validate } from "./stream-error.ts";

/**
 * Checks that `value` is a function and is not `async`. Operators do not await their functions, and
 * TypeScript accepts an async function wherever the result is `void`.
 *
 * @throws {StreamError} `invalid-option`
 */
export function checkFunction(name: string, value: unknown): void {
  validate.argument(name, value, is.function);
  if (!Object.prototype.toString.call(value).startsWith("[object Async")) return;
  throw new StreamError("invalid-option", `${name} must not be async; use asyncMap to await calls`);
}

/** Applies `checkFunction` to the methods of an object, such as a process function or a trigger. */
export function checkMethods(
  owner: string,
  value: unknown,
  methods: readonly string[],
  optionalMethods: readonly string[] = [],
): void {
  const isObject = typeof value === "function" || (typeof value === "object" && value !== null);
  if (!isObject) validate.argument(owner, value, is.object(`{ ${methods.join(", ")} }`));
  const object = value as Record<string, unknown>;
  const present = optionalMethods.filter((name) => object[name] !== undefined);
  for (const name of [...methods, ...present]) checkFunction(`${name} of ${owner}`, object[name]);
}

/** Checks a function whose last parameter is `emit`. Without it, the function has no output. */
export function checkEmits(
  name: string,
  value: (...parameters: never) => unknown,
  parameters: string,
): void {
  checkFunction(name, value);
  // A wrapper such as `(...all) => inner(...all)` has the length 0.
  if (value.length === 0 || value.length >= parameters.split(",").length) return;
  const message = `${name} must take (${parameters}) and call emit; its return value is ignored`;
  throw new StreamError("invalid-option", message);
}

/**
 * The base class of the errors that Quorate packages throw. Uses no Node.js API.
 *
 * @packageDocumentation
 */
import { BRAND, brandError } from "./error-brand.ts";
import { codeAllowsEffect } from "./possible-effect.ts";

export { mayHaveBeenApplied } from "./possible-effect.ts";

/**
 * An error with a machine-readable `code` and, if another error led to it, a `cause`.
 *
 * `instanceof` recognizes errors from any copy of a package: the ES module and CommonJS builds, two
 * installed versions, or two bundles. A subclass that you define matches only its own instances.
 */
export class QuorateError<Code extends string = string> extends Error {
  static {
    brandError(this, "QuorateError");
  }

  override readonly name: string = "QuorateError";
  /** The kind of failure. Codes are stable across releases; messages are not. */
  readonly code: Code;

  constructor(code: Code, message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }

  /** The result of {@link mayHaveBeenApplied} for this error. That function also takes outcomes. */
  get mayHaveBeenApplied(): boolean {
    return codeAllowsEffect(this);
  }

  static override [Symbol.hasInstance](value: unknown): boolean {
    if (typeof value !== "object" || value === null) return false;
    // An inherited brand identifies the parent class, so only an own property counts.
    const brand = Object.getOwnPropertyDescriptor(this, BRAND)?.value as symbol | undefined;
    if (brand !== undefined) return brand in value;
    return Object.prototype.isPrototypeOf.call(this.prototype, value);
  }
}

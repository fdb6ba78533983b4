/**
 * The base class of the errors that Quorate packages throw. Uses no Node.js API.
 *
 * @packageDocumentation
 */

/** Key of a branded class's own static property, which holds the symbol on its prototype. */
const BRAND = Symbol.for("quorate.error-brand");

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

  static override [Symbol.hasInstance](value: unknown): boolean {
    if (typeof value !== "object" || value === null) return false;
    // An inherited brand identifies the parent class, so only an own property counts.
    const brand = Object.getOwnPropertyDescriptor(this, BRAND)?.value as symbol | undefined;
    if (brand !== undefined) return brand in value;
    return Object.prototype.isPrototypeOf.call(this.prototype, value);
  }
}

/**
 * Makes `instanceof errorClass` match instances of every class branded with the same `id`. Call it
 * in a static block of each public subclass of `QuorateError`.
 *
 * @param id Unique among all Quorate packages and never changed. Pass a string literal, because
 * minifiers rename classes.
 * @internal
 */
export function brandError(errorClass: { readonly prototype: Error }, id: string): void {
  const brand = Symbol.for(`quorate.error.${id}`);
  Object.defineProperty(errorClass, BRAND, { value: brand });
  Object.defineProperty(errorClass.prototype, brand, { value: true });
}

export {
  declareNoEffect,
  markMaybeApplied,
  markNotApplied,
  nonAtomically,
} from "./possible-effect.ts";

/** Key of a branded class's own static property, which holds the symbol on its prototype. */
export const BRAND: symbol = Symbol.for("quorate.error-brand");

/**
 * Makes `instanceof errorClass` match instances of every class branded with the same `id`. Call it
 * in a static block of each public subclass of `QuorateError`.
 *
 * @param id Unique among all Quorate packages and never changed. Pass a string literal, because
 * minifiers rename classes.
 */
export function brandError(errorClass: { readonly prototype: Error }, id: string): void {
  const brand = Symbol.for(`quorate.error.${id}`);
  Object.defineProperty(errorClass, BRAND, { value: brand });
  Object.defineProperty(errorClass.prototype, brand, { value: true });
}

/** A value that can be written as a TLA+ constant. */
export type TlaValue =
  | string
  | number
  | boolean
  | readonly TlaValue[]
  | ReadonlySet<TlaValue>
  | { readonly [field: string]: TlaValue };

export function toTla(value: TlaValue): string {
  if (value instanceof Set) return `{${[...value].map(toTla).join(", ")}}`;
  if (Array.isArray(value)) return `<<${value.map(toTla).join(", ")}>>`;
  if (typeof value === "object") {
    const fields = Object.entries(value).map(([name, field]) => `${name} |-> ${toTla(field)}`);
    return `[${fields.join(", ")}]`;
  }
  return typeof value === "boolean" ? String(value).toUpperCase() : JSON.stringify(value);
}

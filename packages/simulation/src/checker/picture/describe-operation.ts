import type { Operation } from "../../history/operation.ts";

/** Formats an operation briefly: `write(1)`, `read → 2`, or `dequeue → ?` if it never returned. */
export function describeOperation({ input, output, return: returned }: Operation): string {
  const request =
    input.value === undefined ? input.op : `${input.op}(${describeValue(input.value)})`;
  if (returned === null) return `${request} → ?`;
  return output === undefined ? request : `${request} → ${describeValue(output)}`;
}

function describeValue(value: unknown): string {
  if (typeof value !== "object" || value === null || Array.isArray(value)) {
    return JSON.stringify(value);
  }
  const fields = Object.entries(value).map(([name, field]) => `${name} ${JSON.stringify(field)}`);
  return fields.join(", ");
}

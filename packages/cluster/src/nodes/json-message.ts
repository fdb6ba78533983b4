// Parses the JSON that nodes send each other and store, and checks it before it is used.
import { is, type Rule } from "@quorate/runtime/options/internal";
import { ClusterError } from "../cluster-error.ts";

/** The rule for each field that is checked. Other fields are ignored, so versions can add some. */
export type Shape<T> = { readonly [Field in keyof T]?: Rule };

export const NAMES: Rule = {
  expected: "an array of strings",
  accepts: (value) => Array.isArray(value) && value.every((each) => typeof each === "string"),
};

/**
 * @param source names the data in the error, such as `the report of n1`
 * @throws {ClusterError} `bad-input`.
 */
export function parseMessage<T>(source: string, json: Uint8Array | string, shape: Shape<T>): T {
  let value: unknown;
  try {
    value = JSON.parse(typeof json === "string" ? json : new TextDecoder().decode(json));
  } catch (cause) {
    throw new ClusterError("bad-input", `${source} is not valid JSON`, { cause });
  }
  if (!is.object().accepts(value))
    throw new ClusterError("bad-input", `${source} is not an object`);
  for (const [field, rule] of Object.entries(shape as Record<string, Rule>)) {
    if (rule.accepts(Reflect.get(value as object, field))) continue;
    throw new ClusterError("bad-input", `${source} is invalid: ${field} must be ${rule.expected}`);
  }
  return value as T;
}

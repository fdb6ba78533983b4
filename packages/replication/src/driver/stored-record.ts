import { type OptionRules, type Rule, Validator } from "@quorate/runtime/options/internal";
import { ReplicationError } from "../replication-error.ts";

/** Rule for the stored form of `StorageIds`. */
export const STORAGE_IDS_RULE: Rule = {
  expected: "an object whose values are non-negative integers",
  accepts: (value) =>
    typeof value === "object" &&
    value !== null &&
    Object.values(value).every((id) => Number.isSafeInteger(id) && id >= 0),
};

/**
 * Parses a JSON record of version 1 and validates its fields. Fields without a rule are preserved,
 * because another release may have written them.
 *
 * @param name Describes the record in messages.
 * @throws {ReplicationError} `damaged`.
 */
export function parseStoredRecord<T extends object>(
  name: string,
  bytes: Uint8Array,
  rules: OptionRules<T>,
): T {
  let parsed: Record<string, unknown>;
  try {
    parsed = { ...(JSON.parse(new TextDecoder().decode(bytes)) as object) };
  } catch (cause) {
    throw new ReplicationError("damaged", `${name} is not JSON`, { cause });
  }
  const { version, ...record } = parsed;
  if (version !== 1) {
    const message = `${name} has the unsupported version ${JSON.stringify(version)}; a newer release may have written it`;
    throw new ReplicationError("damaged", message);
  }
  const validator = new Validator(
    (problem) => new ReplicationError("damaged", `${name} is corrupt: ${problem}`),
  );
  validator.options<T>(name, knownFields(record, rules) as T, rules);
  return record as T;
}

function knownFields(value: object, rules: Readonly<Record<string, Rule>>): object {
  return Object.fromEntries(
    Object.entries(rules).map(([key, rule]) => [key, knownPart(Reflect.get(value, key), rule)]),
  );
}

function knownPart(value: unknown, { accepts, items, fields }: Rule): unknown {
  if (value === undefined || !accepts(value)) return value;
  if (items) return (value as unknown[]).map((item) => knownPart(item, items));
  return fields ? knownFields(value as object, fields) : value;
}

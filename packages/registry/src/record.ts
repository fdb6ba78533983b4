import { utf8 } from "@quorate/kv";
import { HEALTH, type Instance, INSTANCE_RULES, isPlainRecord, STORED_HOST } from "./instance.ts";
import { RegistryError } from "./registry-error.ts";

/** Maximum size of a record when it is registered or updated. Later health notes may add to it. */
export const MAX_RECORD_BYTES = 65_536;

/** The value at an instance's key, stored as JSON without the service and ID. */
export interface InstanceRecord {
  readonly instance: Instance;
  /** Set just before deregistration, so watches do not mistake the deletion for an expiry. */
  readonly leaving: boolean;
}

export type InstanceName = Pick<Instance, "service" | "id">;

/** Returns `<prefix><service>/<id>`. Service names and IDs cannot contain a slash. */
export function formatKey(prefix: string, { service, id }: InstanceName): string {
  return `${prefix}${service}/${id}`;
}

/** The inverse of `formatKey`. Returns undefined for a key of any other form. */
export function parseKey(prefix: string, key: Uint8Array): InstanceName | undefined {
  const [service, id, ...extra] = utf8(key).slice(prefix.length).split("/");
  return service && id && extra.length === 0 ? { service, id } : undefined;
}

export function encodeRecord({ instance, leaving }: InstanceRecord): string {
  const { service: _, id: __, ...fields } = instance;
  return JSON.stringify({ ...fields, leaving: leaving || undefined });
}

/** @throws {RegistryError} `invalid-option` if the record exceeds `MAX_RECORD_BYTES`. */
export function checkRecordSize(record: string): void {
  const bytes = Buffer.byteLength(record);
  if (bytes <= MAX_RECORD_BYTES) return;
  throw new RegistryError(
    "invalid-option",
    `an instance can be at most ${MAX_RECORD_BYTES} bytes of JSON, not ${bytes}; reduce its metadata`,
  );
}

/**
 * Returns undefined if the value is not a valid record. A load balancer rejects a whole list for
 * one invalid endpoint, so every field that reaches it is checked here.
 */
export function decodeRecord(name: InstanceName, value: Uint8Array): InstanceRecord | undefined {
  const json = parseJson(value);
  if (!isPlainRecord(json)) return undefined;
  const { leaving, ...fields } = json;
  const { port, weight, priority } = INSTANCE_RULES;
  // Earlier versions stored null for an optional field, and did not check the types of strings.
  for (const key of Object.keys(INSTANCE_RULES)) if (fields[key] === null) delete fields[key];
  for (const key of ["url", "zone", "version"]) {
    if (key in fields) fields[key] = asString(fields[key]);
  }
  if ("metadata" in fields) {
    const entries = Object.entries(fields["metadata"] as object);
    fields["metadata"] = Object.fromEntries(entries.map(([key, field]) => [key, asString(field)]));
  }
  const isValid =
    STORED_HOST.accepts(fields["host"]) &&
    port.accepts(fields["port"]) &&
    weight.accepts(fields["weight"] ?? 1) &&
    priority.accepts(fields["priority"] ?? 0) &&
    HEALTH.accepts(fields["health"]) &&
    isPlainRecord(fields["checks"]) &&
    Object.values(fields["checks"]).every(isCheckReport);
  if (!isValid) return undefined;
  return { instance: { ...fields, ...name } as Instance, leaving: leaving === true };
}

function parseJson(value: Uint8Array): unknown {
  try {
    return JSON.parse(utf8(value));
  } catch {
    return undefined;
  }
}

function asString(value: unknown): string {
  return typeof value === "string" ? value : JSON.stringify(value);
}

/** Earlier versions stored any health that was passed to `report`, so only the shape is checked. */
function isCheckReport(value: unknown): boolean {
  return isPlainRecord(value) && typeof value["note"] === "string";
}

/**
 * Error codes that a retry cannot fix. The SQLSTATEs are unsupported features (class 0A), invalid
 * data (22), missing or forbidden roles, databases and schemas (28, 3D, 3F, 42), exceeded limits
 * (54) and exceptions raised by the store's functions (P0001). The other codes are Node.js's for
 * untrusted certificates.
 */
const PERMANENT_CODES =
  /^(0A|22|28|3D|3F|42|54|P0001|ERR_TLS_CERT_|CERT_|UNABLE_TO_(GET|VERIFY)_)|SELF_SIGNED/;

/** Permanent errors of `pg`, which have no code. */
const PG_MESSAGES =
  /^(Cannot use a pool after calling end|The server does not support SSL|SASL: .*password must be)/;

/** PgBouncer reports all of its errors as 08P01. These are the permanent ones. */
const PGBOUNCER_MESSAGES = /no such (database|user)|authentication failed|unsupported startup/;

/** Returns whether an error from either client is permanent. */
export function isRefusal(error: unknown): boolean {
  const message = String(Reflect.get(Object(error), "message"));
  const code = codeOf(error);
  if (code === undefined) return PG_MESSAGES.test(message);
  return code === "08P01" ? PGBOUNCER_MESSAGES.test(message) : PERMANENT_CODES.test(code);
}

/** Returns whether the server is a standby, is set to be read-only, or has a full disk. */
export function isReadOnly(error: unknown): boolean {
  return ["25006", "53100"].includes(codeOf(error) ?? "");
}

/** Returns whether a function or table is missing, or the role has no privilege on it. */
export function isMissingOrForbidden(error: unknown): boolean {
  return ["42883", "42P01", "42501"].includes(codeOf(error) ?? "");
}

function codeOf(error: unknown): string | undefined {
  const code: unknown = Reflect.get(Object(error), "code");
  return typeof code === "string" ? code : undefined;
}

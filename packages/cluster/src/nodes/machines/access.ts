import { createHash, randomBytes, timingSafeEqual } from "node:crypto";

/** What the bearer of a token may do: each includes the one before it. */
export type Role = "read" | "write" | "admin";

/** @internal */
export const ROLES: readonly Role[] = ["read", "write", "admin"];

/** A token as it is kept: whoever reads this cannot use it. */
export interface KnownToken {
  /** Whose it is, for the log. */
  readonly name: string;
  readonly role: Role;
  /** Of the token's characters, in hexadecimal. */
  readonly sha256: string;
}

/** Whether a request may do what it asks for. */
export type Permission =
  | { readonly kind: "granted"; readonly name: string }
  /** It has no token, or one that nobody knows. */
  | { readonly kind: "unknown" }
  /** Its token is good for less. */
  | { readonly kind: "forbidden"; readonly name: string; readonly role: Role };

const TOKEN_BYTES = 32;
/** A longer header is no token of ours. */
const MAX_HEADER_CHARACTERS = 1_024;

/**
 * A token that nobody can guess, and what is to be kept of it. Since it is drawn and not chosen, a plain hash is
 * enough: there is no list of likely ones to try.
 */
export function drawToken(
  name: string,
  role: Role,
): { readonly token: string; readonly known: KnownToken } {
  const token = randomBytes(TOKEN_BYTES).toString("base64url");
  return { token, known: { name, role, sha256: hashOf(token).toString("hex") } };
}

/** Who may do what, by bearer tokens (RFC 6750). */
export class Access {
  readonly #tokens: readonly (KnownToken & { readonly hash: Buffer })[];

  constructor(tokens: readonly KnownToken[]) {
    this.#tokens = tokens.map((token) => ({ ...token, hash: Buffer.from(token.sha256, "hex") }));
  }

  /**
   * @param authorization the header of a request. A browser sends a token as the password of any user; that is good
   *   for reading alone, since a browser sends it with the forms of other sites, too
   */
  check(authorization: string | undefined, needed: Role): Permission {
    const token = tokenIn(authorization, needed);
    if (token === undefined) return { kind: "unknown" };
    const hash = hashOf(token);
    let found: KnownToken | undefined;
    // All are compared, whichever it is: so the time says nothing.
    for (const known of this.#tokens) if (timingSafeEqual(known.hash, hash)) found = known;
    if (!found) return { kind: "unknown" };
    const { name, role } = found;
    return ROLES.indexOf(role) >= ROLES.indexOf(needed)
      ? { kind: "granted", name }
      : { kind: "forbidden", name, role };
  }
}

function tokenIn(authorization = "", needed: Role): string | undefined {
  if (authorization.length > MAX_HEADER_CHARACTERS) return undefined;
  const [, scheme = "", value = ""] = /^([A-Za-z]+) +(\S+)$/.exec(authorization) ?? [];
  if (scheme.toLowerCase() === "bearer") return value;
  if (scheme.toLowerCase() !== "basic" || needed !== "read") return undefined;
  const userAndPassword = Buffer.from(value, "base64").toString();
  return userAndPassword.slice(userAndPassword.indexOf(":") + 1);
}

function hashOf(token: string): Buffer {
  return createHash("sha256").update(token).digest();
}

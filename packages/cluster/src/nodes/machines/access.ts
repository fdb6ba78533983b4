import { createHash, randomBytes, timingSafeEqual } from "node:crypto";
import { is } from "@quorate/runtime/options/internal";
import { validate } from "../../cluster-error.ts";

/** The permissions of a token. Each role includes the ones before it. */
export type Role = "read" | "write" | "admin";

export const ROLES: readonly Role[] = ["read", "write", "admin"];

/** The stored form of a token. The token cannot be recovered from it. */
export interface KnownToken {
  /** The token's owner, for the log. */
  readonly name: string;
  readonly role: Role;
  /** The SHA-256 hash of the token string, in hexadecimal. */
  readonly sha256: string;
}

/** The result of authorizing a request. */
export type Permission =
  | { readonly kind: "granted"; readonly name: string }
  /** The request has no token, or an unknown one. */
  | { readonly kind: "unknown" }
  /** The token's role is insufficient. */
  | { readonly kind: "forbidden"; readonly name: string; readonly role: Role };

const ROLE_RULE = is.oneOf(...ROLES);
const TOKEN_BYTES = 32;
/** Longer `Authorization` headers are rejected without parsing. */
const MAX_HEADER_CHARACTERS = 1_024;

/**
 * Generates a random 256-bit token and its stored form. An unsalted hash is enough, because random
 * tokens cannot be found with a dictionary.
 */
export function generateToken(
  name: string,
  role: Role,
): { readonly token: string; readonly known: KnownToken } {
  const token = randomBytes(TOKEN_BYTES).toString("base64url");
  return { token, known: knownToken(name, role, token) };
}

export function knownToken(name: string, role: Role, token: string): KnownToken {
  return { name, role, sha256: hashOf(token).toString("hex") };
}

/** Authorizes requests by bearer token (RFC 6750). */
export class Access {
  readonly #tokens: readonly (KnownToken & { readonly hash: Buffer })[];

  constructor(tokens: readonly KnownToken[]) {
    this.#tokens = tokens.map((token) => ({ ...token, hash: Buffer.from(token.sha256, "hex") }));
  }

  get isEmpty(): boolean {
    return this.#tokens.length === 0;
  }

  /**
   * Checks whether a request has a token with the `needed` role.
   *
   * @param authorization the request's `Authorization` header. Basic authentication, with the token
   *   as the password, grants only `read`, because browsers also attach it to cross-site requests.
   */
  check(authorization: string | undefined, needed: Role): Permission {
    // An unknown role would rank below every token's role and grant access.
    validate.argument("role", needed, ROLE_RULE);
    const token = tokenIn(authorization, needed);
    if (token === undefined) return { kind: "unknown" };
    const hash = hashOf(token);
    let found: KnownToken | undefined;
    // Compares against every token, so that the timing does not reveal which one matched.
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

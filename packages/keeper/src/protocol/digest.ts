import { createHash } from "node:crypto";
import { userOf } from "../core/acl.ts";

/** Returns the identity for credentials of the form `USER:PASSWORD`. The protocol prescribes SHA-1. */
export function digestOf(credentials: Buffer): string {
  return `${userOf(credentials.toString())}:${createHash("sha1").update(credentials).digest("base64")}`;
}

import { PERMISSION } from "../protocol/codes.ts";
import type { Reader, Writer } from "../protocol/jute.ts";

export interface AclEntry {
  readonly permissions: number;
  readonly scheme: string;
  readonly id: string;
}

export type Acl = readonly AclEntry[];

/** The digest IDs that a connection has proved, each as `USER:HASH`. */
export type Identities = readonly string[];

export const OPEN_ACL: Acl = [{ permissions: PERMISSION.all, scheme: "world", id: "anyone" }];

export function readAcl(input: Reader): Acl {
  const acl = input.list(() => ({
    permissions: input.int(),
    scheme: input.text(),
    id: input.text(),
  }));
  // Most znodes share this object.
  return acl.length === 1 && isSameEntry(acl[0]!, OPEN_ACL[0]!) ? OPEN_ACL : acl;
}

export function writeAcl(output: Writer, acl: Acl): void {
  output.list(acl, ({ permissions, scheme, id }) => output.int(permissions).text(scheme).text(id));
}

export function userOf(identity: string): string {
  return identity.split(":", 1)[0]!;
}

/** Whether the ACL grants any of `permissions`. */
export function allows(acl: Acl, permissions: number, identities: Identities): boolean {
  if (acl === OPEN_ACL) return true;
  return acl.some(
    (entry) =>
      (entry.permissions & permissions) !== 0 &&
      (entry.scheme === "world" || identities.includes(entry.id)),
  );
}

/** Entries per znode. */
const MAX_ENTRIES = 1_000;

/** Returns the ACL to store, with `auth` replaced by the caller's identities, or undefined if invalid. */
export function resolveAcl(acl: Acl, identities: Identities): Acl | undefined {
  if (acl === OPEN_ACL) return acl;
  if (acl.length === 0 || acl.length > MAX_ENTRIES) return undefined;
  const resolved: AclEntry[] = [];
  for (const [at, entry] of acl.entries()) {
    if (acl.findIndex((other) => isSameEntry(entry, other)) < at) continue;
    const { permissions, scheme, id } = entry;
    if (scheme === "auth" && identities.length > 0)
      resolved.push(...identities.map((each) => ({ permissions, scheme: "digest", id: each })));
    else if (
      scheme === "world" ? id === "anyone" : scheme === "digest" && /^[^:]*:[^:]+:*$/.test(id)
    )
      resolved.push(entry);
    else return undefined;
  }
  return resolved.length <= MAX_ENTRIES ? resolved : undefined;
}

function isSameEntry(a: AclEntry, b: AclEntry): boolean {
  return a.permissions === b.permissions && a.scheme === b.scheme && a.id === b.id;
}

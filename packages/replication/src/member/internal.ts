/**
 * Parts for sibling packages. They can change in any release.
 *
 * @packageDocumentation
 */
export { canonicalAddresses } from "../identity/member-address.ts";
export { addMemberFlags, type MemberFlags, memberOptionsOf, tlsOf } from "./member-flags.ts";
export { MemberList } from "./member-list.ts";
export {
  ADDRESSES_RULE,
  DEFAULT_CLUSTER_NAME,
  MEMBER_DEPENDENCY_RULES,
  MEMBER_OPTION_RULES,
} from "./member-options.ts";
export { serveProbes } from "./serve-probes.ts";

/**
 * Parts for sibling packages. They can change in any release.
 *
 * @packageDocumentation
 */
export { lockDataDirectory } from "./lock-directory.ts";
export { isLockName } from "./lock-name.ts";

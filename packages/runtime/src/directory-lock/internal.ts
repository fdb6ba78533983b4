/** Shared with sibling packages only. Any release can change it. */
export { lockDataDirectory } from "./lock-directory.ts";
export { isLockName } from "./lock-name.ts";

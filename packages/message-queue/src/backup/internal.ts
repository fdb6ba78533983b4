/**
 * Parts of a backup for sibling packages. They can change in any release.
 *
 * @packageDocumentation
 */
export { markQueue, queueBackup } from "./queue-backup.ts";
export { type ChainEnd, extendChain, readChainEnd } from "./state-changes.ts";

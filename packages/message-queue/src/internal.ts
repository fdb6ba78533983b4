/**
 * Parts for sibling packages. They can change in any release.
 *
 * @packageDocumentation
 */
export { markQueue } from "./backup/queue-backup.ts";
export { type ChainEnd, extendChain, readChainEnd } from "./backup/state-changes.ts";

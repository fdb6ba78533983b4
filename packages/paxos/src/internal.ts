/** Shared with sibling packages only. Any release can change it. */
export { higherBallot, NO_BALLOT } from "./core/ballot.ts";
export { born } from "./core/identity.ts";
export { Write } from "./core/persistence.ts";
export { SynodCore } from "./core/synod/synod-core.ts";

/**
 * Parts for sibling packages. They can change in any release.
 *
 * @packageDocumentation
 */
export { higherBallot, NO_BALLOT } from "./core/ballot.ts";
export { newIdentity } from "./core/identity.ts";
export { Write } from "./core/persistence.ts";
export { SynodCore } from "./core/synod/synod-core.ts";

/**
 * Parts for sibling packages. They can change in any release.
 *
 * @packageDocumentation
 */
export { wasNotSent } from "./transport-error.ts";
export { batchTraces, withTraces } from "./session/request-traces.ts";

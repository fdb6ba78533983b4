/**
 * Parts for sibling packages. They can change in any release.
 *
 * @packageDocumentation
 */
export { batchTraces, withTraces } from "./session/request-traces.ts";
export { wasNotSent } from "./transport-error.ts";

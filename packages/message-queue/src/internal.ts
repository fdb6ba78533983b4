/**
 * Parts for sibling packages. They can change in any release. Importing them does not load the queue.
 *
 * @packageDocumentation
 */
export { censusOf } from "./jobs/census.ts";

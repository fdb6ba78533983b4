/**
 * Parts for sibling packages. They can change in any release.
 *
 * @packageDocumentation
 */
export { SparseContent } from "./sparse-content.ts";

/**
 * Parts for sibling packages. They can change in any release. Importing them does not load the queue.
 *
 * @packageDocumentation
 */
export {
  formatLetter,
  type LetterFilter,
  requireKnownNames,
  type ShownLetter,
  shownLetter,
} from "./commands/shown-letter.ts";
export { censusOf } from "./jobs/census.ts";

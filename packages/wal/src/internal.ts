/**
 * Parts for sibling packages. They can change in any release.
 *
 * @packageDocumentation
 */
export { LogCleaner } from "./log-cleaner.ts";

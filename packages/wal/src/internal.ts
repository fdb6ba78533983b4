/** Shared with sibling packages only. Any release can change it. */
export { LogCleaner } from "./log-cleaner.ts";

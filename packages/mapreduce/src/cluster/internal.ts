/** Shared with sibling packages only. Any release can change it. */
export { committedOutputs } from "./committed-output.ts";

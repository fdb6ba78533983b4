import type { StreamError } from "../../../../stream-error.ts";
import { setupError as errorOf } from "../../changes/tables.ts";

export const CALLER = "postgresViews";

export function setupError(problem: string, fixes?: readonly string[]): StreamError {
  return errorOf({ caller: CALLER }, problem, fixes);
}

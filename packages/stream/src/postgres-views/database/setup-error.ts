import type { StreamError } from "../../base/stream-error.ts";
import { setupError as errorOf } from "../../connectors/postgres/changes/tables.ts";

export const CALLER = "postgresViews";

export function setupError(problem: string, fixes?: readonly string[]): StreamError {
  return errorOf({ caller: CALLER }, problem, fixes);
}

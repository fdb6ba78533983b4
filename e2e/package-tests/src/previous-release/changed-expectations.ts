/** The release whose own tests `pnpm test:previous` runs against the current packages. */
export const PREVIOUS_RELEASE = "2fda61ce";

/** Tests of the previous release that the current packages must fail. */
export interface ChangedExpectation {
  /** The path in the previous release. */
  readonly file: string;
  /** Full titles, joined with " > ". If omitted, the file cannot be loaded. */
  readonly tests?: readonly string[];
  /** Why the old result was wrong, or which private module the test depends on. */
  readonly reason: string;
}

export const CHANGED_EXPECTATIONS: readonly ChangedExpectation[] = [];

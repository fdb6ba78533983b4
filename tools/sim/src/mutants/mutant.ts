/**
 * A deliberate bug, made by replacing a piece of a source file. Only `pnpm sim mutants` applies it,
 * in memory; the production code has no switch for it.
 */
export interface Mutant {
  /** A short description of the faulty behavior. */
  readonly bug: string;
  /** The path of the source file, relative to the repository root. */
  readonly file: string;
  /** The text to replace. It must appear in the file exactly once. */
  readonly original: string;
  readonly planted: string;
  /** Whether the bug shows as an endless loop. Only then does a timeout count as finding it. */
  readonly hangs?: boolean;
}

/** The mutants of a file `packages/<any>/sim/<target>.mutants.ts`, to be found by that target. */
export interface MutantsOfTarget {
  readonly target: string;
  /** Number of further seeds to try if the seed that last found a mutant does not find it again. */
  readonly maxSeeds: number;
  /**
   * Why this machine cannot run the target, as a suffix for a message. `sim mutants` and `sim all`
   * then skip the target, or fail if `QUORATE_NO_SKIPS` is set.
   *
   * @default ""
   */
  readonly missing?: string;
  readonly mutants: readonly Mutant[];
}

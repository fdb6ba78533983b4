import type { Row } from "./measured.ts";

/** The options that the command line sets. */
export interface RunOptions {
  /** Number of times that ours and each peer run; the median is reported. At least 1. */
  readonly runs: number;
  /**
   * Run every case with tiny sizes, to check that it works. The figures are meaningless. CI runs
   * all files this way, so a file must finish in a few seconds and download nothing.
   */
  readonly quick: boolean;
  /** Run only the cases whose name contains this string, ignoring case. */
  readonly case?: string;
}

/** The options that a bench file receives. */
export interface BenchOptions extends RunOptions {
  /**
   * Directory for data that must be on a real disk; the runner removes it. It is inside the
   * repository, because the system's temporary directory may be in memory, except in a quick run.
   */
  readonly dataDirectory: string;
  /** Directory for the charts in the documentation. Absent in a quick run, which writes none. */
  readonly imagesDirectory?: string;
}

/** Runs the cases of one file in order. A case that `options.case` excludes is `undefined`. */
export type Bench = (options: BenchOptions) => Promise<readonly (Row | undefined)[]>;

/** Types the default export of a bench file. */
export function defineBench(bench: Bench): Bench {
  return bench;
}

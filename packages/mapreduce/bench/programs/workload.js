// The parameters that all sides share. They are in the environment, which worker threads inherit.
export const {
  directory,
  format,
  combines,
  storesRounds,
  pages,
  inputs = directory,
} = JSON.parse(process.env.WORKLOAD);

export const DAMPING = 0.85;
export const ROUNDS = 5;
/** The columns of `readings` that are summed: every fifth. */
export const READ_COLUMNS = Array.from({ length: 100 }, (_, index) => `c${5 * index}`);

export const LOG_LINE = /^\S+ \S+ \S+ \[[^\]]*\] "\S+ ([^ ?]+)\S* \S+" (\d+) (\d+)/;

export function pathOf(table) {
  return `${directory}/${table}.${format}`;
}

/** The path for a job's input, which may be in S3. */
export function inputPathOf(table) {
  return `${inputs}/${table}.${format}`;
}

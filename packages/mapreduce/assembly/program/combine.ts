/** The job's `combine` function. */
declare function combineInJavaScript(left: f64, right: f64): f64;

/** The combine function: one of the constants below, or 0 for the job's own function. */
export let fold: u32 = 0;
const SUM: u32 = 1;
const MAX: u32 = 2;
const MIN: u32 = 3;

export function useFold(which: u32): void {
  fold = which;
}

/** Combines a number with the one stored at `at`. */
export function combineInto(at: u32, right: f64): void {
  const left = load<f64>(at);
  store<f64>(at, fold == SUM ? left + right : combined(left, right));
}

function combined(left: f64, right: f64): f64 {
  if (fold == MAX) return max(left, right);
  if (fold == MIN) return min(left, right);
  return combineInJavaScript(left, right);
}

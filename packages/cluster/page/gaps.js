/** Points are one second apart, or slightly more on a busy gateway. */
const MAX_STEP_SECONDS = 3;

/**
 * Inserts a point without values wherever the gateway recorded nothing, which interrupts the lines.
 *
 * @template {{ at: number }} P
 * @param {readonly P[]} points The oldest first.
 * @returns {(P | { at: number })[]}
 */
export function withGaps(points) {
  return points.flatMap((point, index) => {
    const before = points[index - 1]?.at ?? point.at;
    return point.at - before > MAX_STEP_SECONDS ? [{ at: before + 1 }, point] : [point];
  });
}

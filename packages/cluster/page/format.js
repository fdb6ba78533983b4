/** Formatting of numbers and times. All times are UTC, as in logs and the terminal. */

/** @param {number} value */
export function whole(value) {
  return Math.round(value).toLocaleString("en");
}

/**
 * Formats a duration with three digits: 0.42 ms, 4.20 ms, 42.0 ms, 420 ms, 4.20 s.
 *
 * @param {number} ms
 */
export function milliseconds(ms) {
  if (ms >= 1_000) return `${(ms / 1_000).toFixed(ms < 10_000 ? 2 : 1)} s`;
  return `${ms.toFixed(ms < 10 ? 2 : ms < 100 ? 1 : 0)} ms`;
}

/**
 * @param {string | number} time an ISO 8601 time, or milliseconds since 1970
 * @returns {string} such as 12:00:05
 */
export function clock(time) {
  return new Date(time).toISOString().slice("2026-12-24T".length, "2026-12-24T12:00:05".length);
}

/**
 * @param {number} count
 * @param {string} one
 * @param {string} [many]
 */
export function counted(count, one, many = `${one}s`) {
  return `${whole(count)} ${count === 1 ? one : many}`;
}

/** Formats values for the terminal. */
import bytes from "bytes";

/** Returns a size such as "1.5 GB". */
export function formatBytes(count: number): string {
  return bytes.format(Math.round(count), { unitSeparator: " ", decimalPlaces: 1 }) ?? "";
}

/** Returns a number such as "1,234,567". */
export function formatNumber(value: number): string {
  // toLocaleString loads locale data, which delays the start of a small job.
  if (!Number.isSafeInteger(value)) return value.toLocaleString("en-US");
  return String(value).replace(/\B(?=(\d{3})+$)/g, ",");
}

/** Returns a count such as "1 record" or "1,234 records". */
export function formatCount(count: number, noun: string): string {
  return `${formatNumber(count)} ${noun}${count === 1 ? "" : "s"}`;
}

/** Returns a duration such as "12.3 s" or "2 min 5 s". */
export function formatDuration(ms: number): string {
  if (ms < 60_000) return `${(ms / 1_000).toFixed(1)} s`;
  const seconds = Math.round(ms / 1_000);
  return `${Math.floor(seconds / 60)} min ${seconds % 60} s`;
}

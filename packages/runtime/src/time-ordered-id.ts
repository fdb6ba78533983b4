const MAX_IDS_PER_MS = 4_096;

let lastMs = 0;
let sequence = 0;

/**
 * Generates a version 7 UUID (RFC 9562, section 6.2, method 1). IDs from one thread sort in the
 * order of generation, even if the system time goes back. The random part comes from `randomUUID`,
 * which is fast because Node.js caches random bytes for it.
 */
export function timeOrderedId(): string {
  const nowMs = Date.now();
  if (nowMs > lastMs) {
    lastMs = nowMs;
    sequence = 0;
  } else if (++sequence === MAX_IDS_PER_MS) {
    lastMs++;
    sequence = 0;
  }
  const time = lastMs.toString(16).padStart(12, "0");
  const count = sequence.toString(16).padStart(3, "0");
  return `${time.slice(0, 8)}-${time.slice(8)}-7${count}${crypto.randomUUID().slice(18)}`;
}

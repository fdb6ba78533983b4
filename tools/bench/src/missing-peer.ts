/** Starts each line that `reportMissingPeer` prints. The smoke runner searches the output for it. */
export const MISSING_PEER_PREFIX = "missing peer: ";

/**
 * Prints to stderr that a comparison is skipped, and why. A file that returns no row passes the
 * smoke run only if it has called this.
 *
 * @throws Error if `QUORATE_NO_SKIPS` is set, as it is in CI.
 */
export function reportMissingPeer(peer: string, reason: string): void {
  const message = `${MISSING_PEER_PREFIX}${peer}: ${reason.trim()}`;
  if (process.env["QUORATE_NO_SKIPS"]) throw new Error(message);
  process.stderr.write(`${message}\n`);
}

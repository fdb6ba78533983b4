/** Starts each line that `reportMissingPeer` prints. The smoke runner searches the output for it. */
export const MISSING_PEER_PREFIX = "missing peer: ";

/**
 * Prints to stderr that a comparison is skipped, and why. A file that returns no row passes the
 * smoke run only if it has called this.
 */
export function reportMissingPeer(peer: string, reason: string): void {
  process.stderr.write(`${MISSING_PEER_PREFIX}${peer}: ${reason.trim()}\n`);
}

import type { Random } from "@quorate/runtime";

/**
 * Returns an ID with 106 random bits. It advances `random`, because a fork would repeat its IDs.
 */
export function randomId(random: Random): string {
  const half = (): string => (random.next() * 2 ** 53).toString(36);
  return `${half()}-${half()}`;
}

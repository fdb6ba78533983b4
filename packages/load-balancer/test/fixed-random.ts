import { type Random, seededRandom } from "@quorate/runtime";

/** Returns a source whose `next()` is always `value`, also in its forks. It removes jitter. */
export function fixedRandom(value: number): Random {
  const random: Random = Object.assign(seededRandom(1), { next: () => value, fork: () => random });
  return random;
}

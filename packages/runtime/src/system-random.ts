import type { Random } from "./random.ts";
import { seededRandom } from "./seeded-random.ts";

/** A stream seeded once per process from a secure source. Its output is not fit for secrets. */
export const systemRandom: Random = seededRandom(
  globalThis.crypto.getRandomValues(new Uint32Array(4)).join("-"),
);

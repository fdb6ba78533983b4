import { type Locator } from "../src/index.ts";
import { keys } from "./all-algorithms.ts";

export const KEYS = keys(200_000);

/** Returns each node's key count divided by its fair share by weight. */
export function loads(locator: Locator, sample: readonly string[] = KEYS): Map<string, number> {
  const counts = new Map<string, number>();
  for (const key of sample) {
    const name = locator.locate(key);
    counts.set(name, (counts.get(name) ?? 0) + 1);
  }
  const nodes = locator.nodes();
  const total = nodes.reduce((sum, { weight }) => sum + weight, 0);
  return new Map(
    nodes.map(({ name, weight }) => [
      name,
      ((counts.get(name) ?? 0) * total) / (sample.length * weight),
    ]),
  );
}

import { integerBetween, type Random, shuffled } from "@quorate/runtime";
import { is } from "@quorate/runtime/options/internal";
import { validate } from "../validation.ts";

/**
 * The topology of a partition, modeled on Jepsen's nemeses.
 *
 * - `one-node`: one node is isolated from all others.
 * - `minority`: a random minority is isolated from the rest.
 * - `bridge`: two halves are separated, and one node can reach both.
 * - `majorities-ring`: every node reaches a different majority. With fewer than five nodes, this is
 *   the same as `one-node`.
 */
export type PartitionShape = "one-node" | "minority" | "bridge" | "majorities-ring";

/** All partition shapes. */
export const PARTITION_SHAPES: readonly PartitionShape[] = [
  "one-node",
  "minority",
  "bridge",
  "majorities-ring",
];

/** One direction of the link between two nodes. */
export type DirectedLink = readonly [from: string, to: string];

/**
 * Generates a random partition and returns the links to pass to `network.partition`. With `both`,
 * separated nodes are blocked in both directions. With `one-way`, one randomly chosen direction
 * stays open.
 *
 * @throws {SimulationError} `invalid-option`.
 */
export function generatePartition(
  random: Random,
  nodes: readonly string[],
  shape: PartitionShape,
  direction: "both" | "one-way",
): readonly DirectedLink[] {
  validate.argument("random", random, is.random());
  validate.argument("nodes", nodes, is.arrayOf(is.string));
  validate.argument("shape", shape, is.oneOf(...PARTITION_SHAPES));
  validate.argument("direction", direction, is.oneOf("both", "one-way"));
  const order = shuffled(random, nodes);
  const isSeparated = separation(random, order, shape);
  const flipped = random.next() < 0.5;
  const links: DirectedLink[] = [];
  for (const [at, from] of order.entries()) {
    for (const [other, to] of order.entries()) {
      if (at === other || !isSeparated(at, other)) continue;
      if (direction === "both" || at < other === flipped) links.push([from, to]);
    }
  }
  return links;
}

/** Returns a function that reports whether the nodes at two indexes of `order` are separated. */
function separation(
  random: Random,
  order: readonly string[],
  shape: PartitionShape,
): (a: number, b: number) => boolean {
  const count = order.length;
  const split = (at: number) => (a: number, b: number) => a < at !== b < at;
  switch (shape) {
    case "one-node":
      return split(1);
    case "minority":
      return split(integerBetween(random, 1, Math.max(1, Math.floor((count - 1) / 2))));
    case "bridge": {
      const middle = Math.floor(count / 2);
      return (a, b) => a !== middle && b !== middle && a < middle !== b < middle;
    }
    case "majorities-ring": {
      if (count < 5) return split(1);
      // The fewest neighbors on each side with which `2 * reach + 1` nodes are a majority.
      const reach = Math.floor((count + 2) / 4);
      return (a, b) => Math.min((a - b + count) % count, (b - a + count) % count) > reach;
    }
  }
}

import assert from "node:assert/strict";
import { createRing, type Locator, plan } from "@quorate/consistent-hashing";
import { dot, LINE_HEIGHT, path, picture, text, type Tone, WIDTH } from "../svg.ts";

const TONES: Readonly<Record<string, Tone>> = { A: "blue", B: "orange", C: "green" };
const KEYS = ["tea", "soup", "rice", "cake", "fish", "plum"];
/** A seed with which the labels do not overlap. */
const SEED = 105_896;
const HASHES = 2 ** 32;
const CENTER_Y = 165;
const RADIUS = 108;

export function ringLookup(): string {
  const ring = ringOf(["A", "B", "C"], 1);
  assert.equal(KEYS.map((key) => ring.locate(key)).join(""), "BACACB");
  return draw("A hash ring with three nodes", ring, KEYS);
}

export function ringRemoval(): string {
  const before = ringOf(["A", "B", "C"], 1);
  const after = ringOf(["A", "C"], 1);
  const moves = KEYS.filter((key) => before.locate(key) !== after.locate(key)).map(
    (key) => `${key}: ${before.locate(key)} to ${after.locate(key)}`,
  );
  assert.deepEqual(moves, ["tea: B to C", "plum: B to C"]);
  return draw("The same ring without node B", after, KEYS);
}

export function ringVirtualNodes(): string {
  const ring = ringOf(["A", "B", "C"], 20);
  const heirs = plan(ring, ringOf(["A", "C"], 20)).moves.map(({ from, to }) => `${from} to ${to}`);
  assert.deepEqual(heirs.toSorted(), ["B to A", "B to C"]);
  for (const share of ring.shares().values()) assert(Math.abs(share - 1 / 3) < 0.07);
  return draw("A ring with 20 points for each node", ring, []);
}

function ringOf(nodes: readonly string[], pointsPerWeight: number): Locator {
  return createRing({ nodes, pointsPerWeight, seed: SEED });
}

/** Draws the arcs of the nodes. With keys, it also labels the keys and the nodes' points. */
function draw(title: string, ring: Locator, keys: readonly string[]): string {
  // Filling an empty ring moves every range of hashes, so this plan lists all arcs.
  const { ranges } = plan(ringOf([], 1), ring);
  const arcs = ranges.map(({ start, end, to = "" }) => {
    const isLarge = Number(end - start > HASHES / 2);
    const arc = ["M", ...at(start, RADIUS), "A", RADIUS, RADIUS, 0, isLarge, 1, ...at(end, RADIUS)];
    return path(arc, `line thick ${TONES[to]}`);
  });
  // The last range ends where the hashes wrap around, and not at a point.
  const points = (keys.length > 0 ? ranges.slice(0, -1) : []).flatMap(({ end, to = "" }) => [
    dot(...at(end, RADIUS), 15, "page"),
    dot(...at(end, RADIUS), 15, `line ${TONES[to]}`),
    text(...at(end, RADIUS), to, `bold ${TONES[to]}`),
  ]);
  const labels = keys.flatMap((key) => {
    const hash = Number(ring.hashOf(key));
    const tone = TONES[ring.locate(key)];
    const [x, y] = at(hash, RADIUS + 34);
    return [
      dot(...at(hash, RADIUS + 14), 4, `solid ${tone}`),
      text(x + (x - WIDTH / 2) / 7, y, `${key}: ${ring.locate(key)}`, tone),
    ];
  });
  const shares = [...ring.shares()].map(([node, share], row) =>
    text(
      WIDTH / 2,
      CENTER_Y + row * LINE_HEIGHT,
      `${node} owns ${Math.round(100 * share)}%`,
      TONES[node],
    ),
  );
  const direction = text(WIDTH / 2, CENTER_Y - 30, "clockwise ↻", "plain");
  return picture(title, 2 * CENTER_Y, [...arcs, ...points, ...labels, direction, ...shares]);
}

/** The position of a hash on a circle that has 0 at the top. */
function at(hash: number, radius: number): [x: number, y: number] {
  const angle = (2 * Math.PI * hash) / HASHES;
  return [WIDTH / 2 + radius * Math.sin(angle), CENTER_Y - radius * Math.cos(angle)];
}

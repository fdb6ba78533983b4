import { is, type OptionRules, required } from "@quorate/runtime/options/internal";
import { createAnchor } from "./anchor.ts";
import { ConsistentHashingError } from "./consistent-hashing-error.ts";
import { MAX_BUCKETS } from "./core/buckets.ts";
import { createJump } from "./jump.ts";
import type { Key } from "./key.ts";
import type { Locator } from "./locator.ts";
import { createMaglev } from "./maglev.ts";
import { createMemento } from "./memento.ts";
import { createMultiProbe } from "./multi-probe.ts";
import { type NodeInfo, nodeInfos, type NodeSpec } from "./node.ts";
import { type Profile, PROFILES } from "./profiles.ts";
import { createRendezvous } from "./rendezvous.ts";
import { createRing } from "./ring.ts";
import { validate } from "./validate.ts";

declare const performance: { now(): number };

export interface CompareOptions {
  /** The nodes to measure with, at least two. */
  readonly nodes: readonly (string | NodeSpec)[];
  /** A sample of your keys. One is the minimum, and about 100,000 give reliable results. */
  readonly keys: readonly Key[];
  /**
   * Reads a monotonic clock, in ms.
   *
   * @default performance.now
   */
  readonly now?: () => number;
}

/** Measurements of one algorithm with the given nodes and keys. */
export interface ComparisonRow {
  readonly algorithm: keyof typeof PROFILES;
  readonly lookupsPerSecond: number;
  readonly buildMs: number;
  /** The highest ratio of a node's keys to its fair share by weight. 1 is a perfect balance. */
  readonly maxOverMean: number;
  /** The standard deviation of that ratio across all nodes. */
  readonly deviation: number;
  /**
   * Fraction of keys that moved when the last listed node was removed. `idealAtLeave` is the
   * fraction that the node owned.
   */
  readonly movedAtLeave: number;
  readonly idealAtLeave: number;
  /**
   * Fraction of keys that moved when a node was added, with the weight of the first node by name.
   * `idealAtJoin` is the new node's fair share.
   */
  readonly movedAtJoin: number;
  readonly idealAtJoin: number;
  readonly memoryBytes: number;
  readonly profile: Profile;
}

export interface Comparison {
  readonly rows: readonly ComparisonRow[];
  /** Algorithms that do not support these nodes or weights, with the reason. */
  readonly skipped: readonly { readonly algorithm: string; readonly reason: string }[];
  /** Formats the rows as a human-readable table. */
  toString(): string;
}

type Create = (nodes: readonly NodeInfo[]) => Locator;

const CREATE: Readonly<Record<keyof typeof PROFILES, Create>> = {
  ring: (nodes) => createRing({ nodes }),
  maglev: (nodes) => createMaglev({ nodes }),
  rendezvous: (nodes) => createRendezvous({ nodes }),
  jump: (nodes) => createJump({ nodes }),
  "multi-probe": (nodes) => createMultiProbe({ nodes }),
  anchor: (nodes) => createAnchor({ nodes, capacity: anchorCapacity(nodes) }),
  memento: (nodes) => createMemento({ nodes }),
};
const RULES: OptionRules<CompareOptions> = {
  nodes: required({
    expected: "an array of at least two nodes",
    accepts: (nodes) => Array.isArray(nodes) && nodes.length >= 2,
  }),
  keys: required({
    expected: "an array of at least one key",
    accepts: (keys) => Array.isArray(keys) && keys.length >= 1,
  }),
  now: is.function,
};

/**
 * Measures the seven general-purpose algorithms with their default options on your nodes and keys.
 * Each algorithm looks up every key five times. `String(compare(options))` returns a table.
 *
 * @throws {ConsistentHashingError} `invalid-option`, `invalid-node`, `invalid-weight`,
 * `invalid-key`, `duplicate-node`
 */
export function compare(options: CompareOptions): Comparison {
  const checked = validate.options("compare", options, RULES);
  const { keys, now = () => performance.now() } = checked;
  const nodes = nodeInfos(checked.nodes);
  const rows: ComparisonRow[] = [];
  const skipped: { algorithm: string; reason: string }[] = [];
  for (const algorithm of Object.keys(CREATE) as (keyof typeof PROFILES)[]) {
    try {
      rows.push(measureAlgorithm(algorithm, nodes, keys, now));
    } catch (error) {
      if (!(error instanceof ConsistentHashingError)) throw error;
      if (error.code !== "invalid-weight" && error.code !== "full") throw error;
      skipped.push({ algorithm, reason: error.message });
    }
  }
  return { rows, skipped, toString: () => comparisonTable(rows, skipped) };
}

function measureAlgorithm(
  algorithm: keyof typeof PROFILES,
  nodes: readonly NodeInfo[],
  keys: readonly Key[],
  now: () => number,
): ComparisonRow {
  const startedAt = now();
  const locator = CREATE[algorithm](nodes);
  locator.locate(keys[0] as Key);
  const buildMs = now() - startedAt;
  const before = keys.map((key) => locator.locate(key));
  const locatedAt = now();
  for (const key of keys) locator.locate(key);
  const lookupsPerSecond = (keys.length * 1_000) / Math.max(now() - locatedAt, 1e-3);
  const infos = locator.nodes();
  const memoryBytes = locator.memoryBytes();

  const { name: leaving, weight: leavingWeight } = nodes.at(-1) as NodeInfo;
  const total = infos.reduce((sum, { weight }) => sum + weight, 0);
  locator.remove(leaving);
  const movedAtLeave = movedShare(locator, keys, before);
  locator.add({ name: leaving, weight: leavingWeight });
  const restored = keys.map((key) => locator.locate(key));
  const { weight } = infos[0] as NodeInfo;
  locator.add({ name: newName(infos), weight });
  const movedAtJoin = movedShare(locator, keys, restored);
  return {
    algorithm,
    lookupsPerSecond,
    buildMs,
    ...balance(infos, total, before),
    movedAtLeave,
    idealAtLeave: before.filter((name) => name === leaving).length / keys.length,
    movedAtJoin,
    idealAtJoin: weight / (total + weight),
    memoryBytes,
    profile: PROFILES[algorithm],
  };
}

function movedShare(locator: Locator, keys: readonly Key[], before: readonly string[]): number {
  const moved = keys.filter((key, index) => locator.locate(key) !== before[index]);
  return moved.length / keys.length;
}

function balance(
  nodes: readonly NodeInfo[],
  total: number,
  located: readonly string[],
): { readonly maxOverMean: number; readonly deviation: number } {
  const counts = new Map<string, number>();
  for (const name of located) counts.set(name, (counts.get(name) ?? 0) + 1);
  const loads = nodes.map(
    ({ name, weight }) => (counts.get(name) ?? 0) / ((located.length * weight) / total),
  );
  const variance = loads.reduce((sum, load) => sum + (load - 1) ** 2, 0) / loads.length;
  return {
    maxOverMean: loads.reduce((max, load) => Math.max(max, load), 0),
    deviation: Math.sqrt(variance),
  };
}

function newName(nodes: readonly NodeInfo[]): string {
  const names = new Set(nodes.map(({ name }) => name));
  for (let suffix = 0; ; suffix++) if (!names.has(`new-${suffix}`)) return `new-${suffix}`;
}

/** Doubles the total weight, which leaves capacity for the node that `compare` adds. */
function anchorCapacity(nodes: readonly NodeInfo[]): number {
  const total = nodes.reduce((sum, { weight }) => sum + weight, 0);
  return Math.min(MAX_BUCKETS, Math.ceil(2 * total));
}

function comparisonTable(rows: readonly ComparisonRow[], skipped: Comparison["skipped"]): string {
  const percent = (share: number): string => `${(100 * share).toFixed(2)} %`;
  const figures = textTable(
    ["", "M lookups/s", "build ms", "max/mean", "deviation", "leave", "join", "KiB"],
    rows.map((result) => [
      result.algorithm,
      (result.lookupsPerSecond / 1e6).toFixed(1),
      result.buildMs.toFixed(1),
      result.maxOverMean.toFixed(3),
      percent(result.deviation),
      `${percent(result.movedAtLeave)} of ${percent(result.idealAtLeave)}`,
      `${percent(result.movedAtJoin)} of ${percent(result.idealAtJoin)}`,
      (result.memoryBytes / 1_024).toFixed(0),
    ]),
  );
  const advice = rows.map((result) => `${result.algorithm}: ${result.profile.takeWhen}`);
  const omissions = skipped.map(({ algorithm, reason }) => `${algorithm}: skipped, ${reason}`);
  return [figures, "", ...advice, ...omissions].join("\n");
}

/** Formats a text table with the first column left-aligned and the others right-aligned. */
function textTable(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const lines = [head, ...rows];
  const widths = head.map((_, column) =>
    lines.reduce((max, line) => Math.max(max, line[column]?.length ?? 0), 0),
  );
  return lines
    .map((line) =>
      line
        .map((cell, column) => {
          const width = widths[column] as number;
          return column === 0 ? cell.padEnd(width) : cell.padStart(width);
        })
        .join("  ")
        .trimEnd(),
    )
    .join("\n");
}

import { is, type OptionRules, required } from "@quorate/runtime/options";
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
import { textTable } from "./text-table.ts";
import { validate } from "./validate.ts";

declare const performance: { now(): number };

export interface CompareOptions {
  /** At least two. */
  readonly nodes: readonly (string | NodeSpec)[];
  /** A sample of the keys that will be used: at least one, better 100,000. */
  readonly keys: readonly Key[];
  /**
   * Milliseconds of a monotonic clock.
   *
   * @default performance.now
   */
  readonly now?: () => number;
}

/** How an algorithm does with the nodes and keys given. */
export interface ComparisonRow {
  readonly algorithm: keyof typeof PROFILES;
  readonly lookupsPerSecond: number;
  readonly buildMs: number;
  /** The greatest load of a node over its fair one by weight: 1 is perfect. */
  readonly maxOverMean: number;
  /** The standard deviation of loads over fair ones. */
  readonly deviation: number;
  /** Of all keys, those that move when the node listed last leaves, and those that must. */
  readonly movedAtLeave: number;
  readonly idealAtLeave: number;
  /** Of all keys, those that move when a node like the first one joins; the expected share. */
  readonly movedAtJoin: number;
  readonly idealAtJoin: number;
  readonly memoryBytes: number;
  readonly profile: Profile;
}

export interface Comparison {
  readonly rows: readonly ComparisonRow[];
  /** Algorithms that cannot have these nodes, and why. */
  readonly skipped: readonly { readonly algorithm: string; readonly reason: string }[];
  /** The rows as a table for people. */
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
 * Tries every algorithm, with its defaults, on your own nodes and keys; `String(compare(…))` is the
 * table. Takes some lookups of each key with each algorithm.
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

/** Twice what there is, and the node that `compare` lets join. */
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

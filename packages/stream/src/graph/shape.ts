import { crc32 } from "node:zlib";
import type { Graph, GraphNode } from "./graph.ts";
import { stagesOf } from "./stages.ts";

/** A node of a `Shape`. Checkpoints store these fields. */
export interface ShapeNode {
  readonly id: string;
  readonly kind: string;
  /** The IDs of the nearest upstream nodes of the shape that are no unions, in the order of the inputs. */
  readonly inputs: readonly string[];
  /** The ID of the operator that the node belongs to: its own, unless it is a stage. */
  readonly operator: string;
  /** Earlier checkpoints have none. */
  readonly checksums?: Checksums | undefined;
}

interface Checksums {
  /** Covers the text of the node's functions, or the identity of its source. */
  readonly own: number;
  /** Also covers its key functions and the stateless nodes in front of it. */
  readonly path: number;
}

/** The sources, stateful operators and sinks of a graph, in graph order. */
export type Shape = readonly ShapeNode[];

const STATELESS_KINDS = new Set(["map", "filter", "flatMap", "left", "right", "deadLetters"]);

export function shapeOf(graph: Graph): Shape {
  const shape: ShapeNode[] = [];
  const owners = new Map<number, string>();
  for (const [at, { id }] of graph.entries()) {
    for (const [, stage] of stagesOf(graph, at)) owners.set(stage, id);
  }
  const checksums = checksumsOf(graph);
  const outputs: (readonly string[])[] = [];
  for (const [at, { id, kind, inputs: edges }] of graph.entries()) {
    // Every node feeds the dead letters, so those edges identify none.
    const inputs = kind === "deadLetters" ? [] : edges.flatMap(({ from }) => outputs[from] ?? []);
    const isStateless = STATELESS_KINDS.has(kind);
    outputs.push(isStateless || kind === "union" ? inputs : [id]);
    const operator = owners.get(at) ?? id;
    if (!isStateless) shape.push({ id, kind, inputs, operator, checksums: checksums[at] });
  }
  return shape;
}

/** A minifier may deal out such names differently in each build. */
const SHORT_VARIABLE = /(?<![\w$."'`])[a-z_$][\w$]?(?![\w$])/gi;

function textOf(value: unknown): string {
  return typeof value === "function" ? String(value).replaceAll(SHORT_VARIABLE, "_") : "";
}

function checksumsOf(graph: Graph): readonly Checksums[] {
  const checksums: Checksums[] = [];
  for (const node of graph) {
    const code = node.role === "source" ? node.source.identity : node.functions?.map(textOf);
    const own = crc32(JSON.stringify([node.kind, code]));
    const inputs = node.inputs.map(({ from, tag, exchange }) => [
      STATELESS_KINDS.has((graph[from] as GraphNode).kind) && checksums[from]?.path,
      tag,
      exchange?.by === "key" && textOf(exchange.keyOf),
    ]);
    checksums.push({ own, path: crc32(JSON.stringify([own, inputs])) });
  }
  return checksums;
}

/**
 * Maps each generated ID whose node has lost a checksum to the ID of another unnamed node that has
 * gained it. A checksum that has merely changed proves nothing, because functions may be edited.
 */
export function movedIds(before: Shape, graph: Graph): ReadonlyMap<string, string> {
  const unnamed = new Set(graph.filter((node) => node.hasDefaultId).map(({ id }) => id));
  const now = shapeOf(graph).filter(({ id, kind }) => unnamed.has(id) && kind !== "union");
  const moved = new Map<string, string>();
  for (const field of ["own", "path"] as const) {
    const old = new Map(before.map(({ id, checksums }) => [id, checksums?.[field]]));
    const changed = now.filter(({ id, checksums }) => checksums?.[field] !== old.get(id));
    const gained = Map.groupBy(changed, ({ checksums }) => checksums?.[field]);
    for (const { id } of changed) {
      const other = gained.get(old.get(id))?.shift();
      if (other) moved.set(id, other.id);
    }
  }
  return moved;
}

/**
 * Returns the IDs that `graph` has generated for a node that may not be the one with that ID in
 * `before`. Functions may be edited, so a node is the same if the shape is unchanged, if it
 * feeds a sink or named operator whose whole upstream shape is unchanged, or if in both shapes it is
 * the only one of its kind that feeds the same sinks and named operators.
 */
export function ambiguousIds(before: Shape, graph: Graph): readonly string[] {
  const now = shapeOf(graph);
  const [oldLinks, newLinks] = [linksOf(before), linksOf(now)];
  // The state of a union depends only on its inputs, so no other node's identity depends on it.
  const isSame = (node: ShapeNode): boolean =>
    node.kind === "union" || oldLinks.get(node.id) === newLinks.get(node.id);
  const isUnchanged = before.every(isSame) && now.every(isSame);
  const common = graph.filter(({ id }) => oldLinks.has(id) && newLinks.has(id));
  const fixed = new Set(common.filter((node) => !node.hasDefaultId).map(({ id }) => id));
  const [oldRoles, newRoles] = [uniqueRoles(before, fixed), uniqueRoles(now, fixed)];
  const intact = new Set<string>();
  for (const { id, inputs } of now) {
    const isIntact =
      oldLinks.get(id) === newLinks.get(id) && inputs.every((one) => intact.has(one));
    if (isIntact) intact.add(id);
  }
  const anchored = intact.intersection(fixed);
  for (const { id, inputs } of now.toReversed()) {
    if (anchored.has(id)) for (const input of inputs) anchored.add(input);
  }
  const isAmbiguous = ({ id, kind }: GraphNode): boolean => {
    if (kind === "union") return oldLinks.get(id) !== newLinks.get(id);
    if (isUnchanged || anchored.has(id) || !oldLinks.has(id)) return false;
    return !oldRoles.has(id) || oldRoles.get(id) !== newRoles.get(id);
  };
  return graph.filter((node) => node.hasDefaultId && isAmbiguous(node)).map(({ id }) => id);
}

function linksOf(shape: Shape): ReadonlyMap<string, string> {
  return new Map(shape.map(({ id, inputs }) => [id, JSON.stringify(inputs)]));
}

/** Describes nodes by their kind and the `fixed` nodes that they feed, where that is unique. */
function uniqueRoles(shape: Shape, fixed: ReadonlySet<string>): ReadonlyMap<string, string> {
  const fed = new Map<string, ReadonlySet<string>>();
  const idsByRole = new Map<string, string[]>();
  for (const { id, kind, inputs } of shape.toReversed()) {
    const own = new Set(fed.get(id));
    if (fixed.has(id)) own.add(id);
    else if (own.size > 0) {
      idsByRole.getOrInsert(JSON.stringify([kind, ...[...own].toSorted()]), []).push(id);
    }
    for (const input of inputs) fed.set(input, own.union(fed.get(input) ?? new Set()));
  }
  const unique = [...idsByRole].filter(([, ids]) => ids.length === 1);
  return new Map(unique.map(([role, [id]]) => [id as string, role]));
}

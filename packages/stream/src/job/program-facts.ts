import { StreamError } from "../base/stream-error.ts";
import type { StateCodec, StoredLayer } from "../core/state/layer.ts";
import { defaultKindOf, type Graph } from "../graph/graph.ts";
import { ambiguousIds, movedIds, type Shape, shapeOf } from "../graph/shape.ts";

/**
 * Facts about the program that wrote a checkpoint. They are fields of its first source's state,
 * which release 0.3.0 ignores and does not write.
 */
export interface ProgramFacts {
  readonly shape: Shape;
  /** The `KeyType` of each join that has seen a key, by node ID. */
  readonly keyTypes: readonly (readonly [id: string, type: string])[];
}

/** Returns a function that returns the current facts. */
export function factsOf(graph: Graph): () => ProgramFacts {
  const shape = shapeOf(graph);
  const joins = graph.filter(({ inputs }) => inputs[0]?.keyType);
  return () => ({
    shape,
    keyTypes: joins.flatMap(({ id, inputs }) => {
      const type = inputs[0]?.keyType?.seen;
      return type ? [[id, type] as const] : [];
    }),
  });
}

/**
 * Checks that no node with a generated ID would receive the state of another, and restores the key
 * types of the joins.
 *
 * @returns The layers to restore. A union that may be another one starts without its watermarks,
 * because the union inside a window join cannot be named.
 * @throws {StreamError} `incompatible-state`
 */
export function matchState(
  graph: Graph,
  layers: readonly StoredLayer[],
  codec: StateCodec,
): readonly StoredLayer[] {
  const stored = new Map(layers.flatMap(({ operators }) => [...operators]));
  const operators = new Set(graph.filter(({ role }) => role !== "source").map(({ id }) => id));
  const facts = [...stored]
    .filter(([id]) => !operators.has(id))
    .flatMap(([, { own }]) => own.map((bytes) => codec.decode(bytes) as ProgramFacts | undefined))
    .filter((state): state is ProgramFacts => state?.shape !== undefined);
  const before = facts[0]?.shape;
  const ambiguous = (
    before ? ambiguousIds(before, graph) : ambiguousWithoutShape(new Set(stored.keys()), graph)
  ).filter((id) => stored.has(id));
  const moved = movedIds(before ?? [], graph);
  const refused = [...ambiguous, ...moved.keys()].filter((id) => defaultKindOf(id) !== "union");
  if (refused.length > 0) throw ambiguousState(refused, before ?? [], moved);
  const keyTypes = new Map(facts.flatMap((state) => state.keyTypes));
  for (const { id, inputs } of graph) {
    const keyType = inputs[0]?.keyType;
    if (keyType) keyType.seen = keyTypes.get(id) ?? keyType.seen;
  }
  if (ambiguous.length === 0) return layers;
  return layers.map((layer) => {
    const kept = [...layer.operators].filter(([id]) => !ambiguous.includes(id));
    return { ...layer, operators: new Map(kept) };
  });
}

/** Every stateful node is in every checkpoint, so the IDs show which kinds were added or removed. */
function ambiguousWithoutShape(stored: ReadonlySet<string>, graph: Graph): readonly string[] {
  const ids = new Set(graph.map(({ id }) => id));
  const changedKinds = new Set([
    ...graph.filter(({ id }) => !stored.has(id)).map(({ kind }) => kind),
    ...[...stored.difference(ids)].map(defaultKindOf),
  ]);
  return graph
    .filter((node) => node.hasDefaultId && changedKinds.has(node.kind))
    .map(({ id }) => id);
}

function ambiguousState(
  ids: readonly string[],
  before: Shape,
  moved: ReadonlyMap<string, string>,
): StreamError {
  const operatorOf = (id: string): string => before.find((node) => node.id === id)?.operator ?? id;
  const lines = [...new Set(ids.map(operatorOf))].map((id) => {
    const readers = before.filter(({ inputs }) => inputs.includes(id)).map((node) => node.id);
    const place = readers.length > 0 ? `, which fed ${readers.join(" and ")}` : "";
    const now = moved.has(id) ? ` (its code is now at ${moved.get(id)})` : "";
    return `.named(${JSON.stringify(id)}) after the earlier program's ${defaultKindOf(id)}${place}${now}`;
  });
  const message =
    "the pipeline has changed since its checkpoint, so a source or operator without a name could " +
    `receive the state of another. Write ${lines.join("; and ")}. If you have removed it, list ` +
    "that ID in allowDropped, and name the one that has taken its place";
  return new StreamError("incompatible-state", message);
}

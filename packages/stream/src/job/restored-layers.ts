import { defaultKindOf, type Graph } from "../graph/graph.ts";
import { StreamError } from "../base/stream-error.ts";
import { subtaskOfGroup } from "../core/state/key-groups.ts";
import type { StoredLayer, StoredOperatorLayer } from "../core/state/layer.ts";

/** Separates the operator's ID from the input number in a gate's ID. */
const GATE_MARK = " ← ";

/** The ID of an input's gate in checkpoints. If its state is missing, only the watermark resets. */
export function gateId(operator: string, input: number): string {
  return `${operator}${GATE_MARK}${input}`;
}

/**
 * @throws {StreamError} `incompatible-state` if a layer has an operator that is neither in the
 * graph nor in `allowDropped`; `invalid-graph` if two operators have the same ID
 */
export function checkFits(
  graph: Graph,
  restored: readonly StoredLayer[],
  allowDropped: readonly string[],
): void {
  const ids = new Set<string>();
  for (const { id } of graph) {
    if (ids.has(id)) throw new StreamError("invalid-graph", `two operators are named ${id}`);
    ids.add(id);
  }
  for (const { operators } of restored) {
    for (const id of operators.keys()) {
      const name = nameOf(id);
      if (ids.has(id) || ids.has(name) || allowDropped.includes(name)) continue;
      // A union stores only watermarks, and the one inside a window join cannot be named.
      if (defaultKindOf(name) === "union") continue;
      const added = graph.find((node) => node.role === "source" && !operators.has(node.id));
      const ofSource = added
        ? `. If it is the source that is now named ${added.id}, keep its old name: with allowDropped, ` +
          "the source starts over, and adds its input to the other operators' state a second time"
        : "";
      throw new StreamError(
        "incompatible-state",
        `the checkpoint has an operator ${name} that is not in the pipeline; write .named(${JSON.stringify(name)}) after that source or operator, or discard its state with allowDropped${ofSource}`,
      );
    }
  }
}

/** Removes the operators that are not in the graph. Returns `layers` itself if there are none. */
export function withoutDropped(
  graph: Graph,
  layers: readonly StoredLayer[],
): readonly StoredLayer[] {
  const ids = new Set(graph.map(({ id }) => id));
  const isKept = (id: string): boolean => ids.has(id) || ids.has(nameOf(id));
  if (layers.every(({ operators }) => [...operators.keys()].every(isKept))) return layers;
  return layers.map((layer) => {
    return { ...layer, operators: new Map([...layer.operators].filter(([id]) => isKept(id))) };
  });
}

/** Returns the ID of the operator that a stored operator or gate belongs to. */
function nameOf(id: string): string {
  return id.split(GATE_MARK)[0] as string;
}

/** Returns one operator's layers, restricted to the key groups of one subtask. */
export function layersOf(
  id: string,
  restored: readonly StoredLayer[],
  keyGroups: number,
  subtask: number,
  subtasks: number,
): readonly StoredOperatorLayer[] {
  return restored
    .flatMap(({ operators }) => operators.get(id) ?? [])
    .map((layer) => layerOfSubtask(layer, keyGroups, subtask, subtasks));
}

/** Restricts a layer to the key groups of one subtask. */
export function layerOfSubtask<Layer extends StoredOperatorLayer>(
  layer: Layer,
  keyGroups: number,
  subtask: number,
  subtasks: number,
): Layer {
  if (subtasks === 1) return layer;
  const isMine = ([group]: readonly [number, unknown]): boolean =>
    subtaskOfGroup(group, keyGroups, subtasks) === subtask;
  return { ...layer, groups: new Map([...layer.groups].filter(isMine)) };
}

import type { Graph, OperatorNode } from "./graph.ts";

/** The last node of an operator that has several. The others follow its name and error policy. */
export interface StagedNode extends OperatorNode {
  /** The indexes of the other nodes, by label. */
  readonly stages: Readonly<Record<string, number>>;
}

export function stagesOf(
  graph: Graph,
  at: number,
): readonly (readonly [label: string, at: number])[] {
  return Object.entries((graph[at] as Partial<StagedNode>).stages ?? {});
}

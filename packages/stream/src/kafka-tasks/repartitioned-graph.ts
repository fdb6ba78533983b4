import { emitWarning } from "@quorate/runtime/internal";
import type { Sink, Source } from "../graph/connector.ts";
import type { StoredLayer } from "../core/state/layer.ts";
import type { Exchange } from "../core/exchange/exchange-output.ts";
import { gathering } from "../graph/dead-letters.ts";
import { noEventTime } from "../core/time/watermarks.ts";
import type { Graph, GraphInput, GraphNode } from "../graph/graph.ts";
import {
  type Received,
  Repartition,
  type RepartitionOptions,
  SENT,
  type Sent,
} from "./repartition.ts";

/** The ID of the source that reads what other tasks have sent. Changelogs store it. */
export const RECEIVED_ID = "repartition topic";

/** One task's connection to the others. */
export interface TaskLink {
  readonly task: number;
  readonly tasks: number;
  readonly source: Source<Received>;
  readonly sink: Sink<Sent>;
}

/** The ID of the `Repartition` in front of an operator's input. Changelogs store it. */
export function edgeId(operator: string, input: number): string {
  return `${operator} (repartitioned input ${input + 1})`;
}

/** Returns the operator that an ID of `edgeId` belongs to. Any other ID is returned unchanged. */
export function operatorOf(id: string): string {
  return id.replace(/ \(repartitioned input \d+\)$/, "");
}

/** Inserts a `Repartition` into each edge that `edges` lists. */
export function repartitioned(
  graph: Graph,
  edges: ReadonlySet<string>,
  link: TaskLink,
  restored: readonly StoredLayer[],
): Graph {
  const isStored = (id: string): boolean => restored.some(({ operators }) => operators.has(id));
  // A task that has read the topic keeps its position, even if the program has no edge left.
  if (edges.size === 0 && !isStored(RECEIVED_ID)) return graph;
  const place = { task: link.task, tasks: link.tasks, hasNewEdge: ![...edges].every(isStored) };
  const nodes: GraphNode[] = [
    {
      role: "source",
      kind: "source",
      id: RECEIVED_ID,
      inputs: [],
      source: link.source as Source<never>,
      watermarks: noEventTime(),
      isUntimed: true,
    },
  ];
  const senders: GraphInput[] = [];
  const newIndexes: number[] = [];
  for (const [at, node] of graph.entries()) {
    const inputs = node.inputs.map((input, number): GraphInput => {
      const id = edgeId(node.id, number);
      const shifted = { ...input, from: newIndexes[input.from] as number };
      if (!edges.has(id)) return shifted;
      const own = { ...place, isLast: isLastEdge(graph, at), hasState: isStored(node.id) };
      const from = nodes.push(repartitionNode(id, node.id, shifted, own)) - 1;
      senders.push({ from, tag: SENT.name });
      return { from };
    });
    newIndexes.push(nodes.push({ ...node, inputs }) - 1);
  }
  if (senders.length === 0) return nodes;
  // One sink for all edges keeps their reports in order.
  return [...nodes, ...gathering(senders, nodes.length, `${RECEIVED_ID} sink`, link.sink)];
}

/** Whether the operator at `at` has one input, and feeds no other keyed or broadcast input. */
function isLastEdge(graph: Graph, at: number): boolean {
  const fed = new Set([at]);
  for (const [index, { inputs }] of graph.entries()) {
    for (const { from, exchange } of inputs) {
      if (!fed.has(from)) continue;
      if (exchange) return false;
      fed.add(index);
    }
  }
  return graph[at]?.inputs.length === 1;
}

function repartitionNode(
  id: string,
  operator: string,
  input: GraphInput,
  place: Omit<RepartitionOptions, "exchange" | "onHeld">,
): GraphNode {
  const onHeld = (slowest: number): void =>
    emitWarning(
      "QUORATE_KAFKA_WATERMARK",
      `the event time of operator ${operator} has waited a minute for partition ${slowest} of its ` +
        "input, whose task is down or behind, or has no new records. For that case, set idleAfterMs",
      { operator, partition: slowest },
    );
  const options = { ...place, exchange: input.exchange as Exchange, onHeld };
  return {
    role: "operator",
    kind: "repartition",
    id,
    inputs: [input, { from: 0 }],
    create: (context, next) => new Repartition(context, next, options).channels,
  };
}

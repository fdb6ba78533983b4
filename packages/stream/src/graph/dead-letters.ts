import { type DeadLetter, deadLetter } from "../core/channels/error-policy.ts";
import { Inputs } from "../core/operators/inputs.ts";
import { outputTag } from "../core/channels/output-tag.ts";
import type { Sink } from "./connector.ts";
import type { Graph, GraphInput, GraphNode } from "./graph.ts";

/** The sink for the dead letters of a whole pipeline. */
export interface DeadLetterSink {
  readonly sink: Sink<DeadLetter>;
  readonly id: string;
}

const TAG = outputTag<DeadLetter>("dead letters");

/**
 * Routes the dead letters of all sources and operators to one sink, except for nodes that have
 * their own error policy. The new nodes are appended, so existing indexes stay valid.
 */
export function withDeadLetters(graph: Graph, { sink, id }: DeadLetterSink): Graph {
  const usesSink = ({ role, onError }: GraphNode): boolean => role !== "sink" && !onError;
  const inputs = graph.flatMap((node, from) => (usesSink(node) ? { from, tag: TAG.name } : []));
  if (inputs.length === 0) return graph;
  return [
    ...graph.map((node) => (usesSink(node) ? { ...node, onError: deadLetter(TAG) } : node)),
    ...gathering(inputs, graph.length, id, sink),
  ];
}

/** Returns the two nodes, from index `at` on, that write the records of all inputs to one sink. */
export function gathering(
  inputs: readonly GraphInput[],
  at: number,
  id: string,
  sink: Sink<never>,
): Graph {
  return [
    {
      role: "operator",
      kind: "deadLetters",
      id: `${id} gathered`,
      inputs,
      // Unlike a union, this node ignores event time, so it has no state to checkpoint.
      create: (_, next) =>
        new Inputs(
          next,
          inputs.map(() => next.record.bind(next)),
        ).channels,
    },
    {
      role: "sink",
      kind: "sink",
      id,
      inputs: [{ from: at }],
      sink,
    },
  ];
}

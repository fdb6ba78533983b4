import type { KeyType } from "../base/check-results.ts";
import type { Channel } from "../core/channels/channel.ts";
import type { ErrorPolicy } from "../core/channels/error-policy.ts";
import type { Exchange } from "../core/exchange/exchange-output.ts";
import type { OperatorContext } from "../core/operators/operator-context.ts";
import type { StateMigrations } from "../core/state/migrations.ts";
import type { WatermarkStrategy } from "../core/time/watermarks.ts";
import type { Sink, Source } from "./connector.ts";

/** An edge of the graph: one input of a node. */
export interface GraphInput {
  /** The index of the upstream node, which is always lower than that of the reader. */
  readonly from: number;
  /** The name of the side output to read, or `undefined` for the main output. */
  readonly tag?: string;
  /**
   * How records are routed between subtasks. Each `keyBy` appears here, on the edge into the keyed
   * operator. Without it, a record stays in its subtask.
   */
  readonly exchange?: Exchange;
  /** On the first input of a join, the type of its keys, which checkpoints store. */
  readonly keyType?: KeyType | undefined;
}

interface BaseNode {
  /** Identifies the node in checkpoints, metrics and errors. */
  readonly id: string;
  /** True if the ID was generated from the kind and position, which an edit can change. */
  readonly hasDefaultId?: boolean;
  /** The user's functions, whose text tells the node from others of its kind. */
  readonly functions?: readonly unknown[];
  /** The type of the node, such as `map` or `window`. */
  readonly kind: string;
  readonly inputs: readonly GraphInput[];
  /** The node's error policy. Without it, that of the run applies. */
  readonly onError?: ErrorPolicy;
  /** State migrations, by state name. */
  readonly migrations?: StateMigrations;
}

export interface SourceNode extends BaseNode {
  readonly role: "source";
  readonly source: Source<never>;
  readonly watermarks: WatermarkStrategy<never>;
  /** True if the program gave no `watermarks` option. */
  readonly isUntimed?: boolean;
  /** See `FromOptions.loadedAfterMs`. */
  readonly loadedAfterMs?: number;
}

export interface OperatorNode extends BaseNode {
  readonly role: "operator";
  /** True for event-time windows and joins. */
  readonly usesEventTime?: boolean;
  /** Creates the operator for one subtask, and returns a channel for each input. */
  readonly create: (context: OperatorContext, next: Channel<unknown>) => readonly Channel<never>[];
}

export interface SinkNode extends BaseNode {
  readonly role: "sink";
  readonly sink: Sink<never>;
}

export type GraphNode = SourceNode | OperatorNode | SinkNode;

/** Returns the kind of node that an ID of the generated form belongs to. */
export function defaultKindOf(id: string): string | undefined {
  return /^([a-zA-Z]+)-\d+\+?$/.exec(id)?.[1];
}

/** Whether a node runs a process function of the user, which has its own state and timestamps. */
export function isUserFunction({ kind }: GraphNode): boolean {
  return kind === "process" || kind === "coProcess" || kind === "broadcastProcess";
}

/** A pipeline's nodes in topological order: each comes after the nodes that it reads. */
export type Graph = readonly GraphNode[];

/** Returns the sources that feed the node at index `at`, through nodes that `follows` accepts. */
export function upstreamSources(
  graph: Graph,
  at: number,
  follows: (node: GraphNode) => boolean = () => true,
): SourceNode[] {
  const reached = new Set([at]);
  // The loop also visits the indexes that it adds.
  for (const index of reached) {
    const node = graph[index] as GraphNode;
    if (follows(node)) for (const { from } of node.inputs) reached.add(from);
  }
  return graph.filter((node, index): node is SourceNode => {
    return node.role === "source" && reached.has(index);
  });
}

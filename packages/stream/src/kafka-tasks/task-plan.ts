import { type Graph, type GraphNode, upstreamSources } from "../graph/graph.ts";
import { StreamError } from "../base/stream-error.ts";
import { KafkaSink } from "../connectors/kafka/kafka-sink.ts";
import { KafkaSource } from "../connectors/kafka/kafka-source.ts";
import { edgeId } from "./repartitioned-graph.ts";

/** How a pipeline is divided into tasks. */
export interface TaskPlan {
  /** Number of tasks, which is the number of partitions of the changelog. */
  readonly partitions: number;
  /** The topics whose partitions are divided among the tasks. */
  readonly topics: readonly string[];
  /** The topics that must have a certain number of partitions, with that number. */
  readonly watchedTopics: ReadonlyMap<string, number>;
  /** IDs of the sources that every task reads in full, because they feed only broadcasts. */
  readonly sharedSources: ReadonlySet<string>;
  /** The `edgeId` of each input whose records move between tasks. */
  readonly edges: ReadonlySet<string>;
  /** IDs of the operators that have such an input. */
  readonly repartitioned: ReadonlySet<string>;
  /** IDs of those operators, and of the nodes that they feed. */
  readonly downstream: ReadonlySet<string>;
}

/**
 * Returns all topics that a pipeline reads.
 *
 * @throws {StreamError} `invalid-graph` if a source or sink cannot join a Kafka transaction
 */
export function inputTopics(graph: Graph): readonly string[] {
  for (const node of graph) {
    const isForeign =
      (node.role === "source" && !kafkaSourceOf(node)) ||
      (node.role === "sink" && !(node.sink instanceof KafkaSink));
    if (!isForeign) continue;
    const message =
      `${node.role} ${node.id} is not a Kafka ${node.role}. runOnKafka supports only kafkaSource ` +
      "and kafkaSink, because it commits through Kafka transactions";
    throw new StreamError("invalid-graph", message);
  }
  return [...new Set(graph.flatMap(topicsOf))];
}

/**
 * @param counts The number of partitions of each input topic.
 * @param perPartition IDs of the operators that are meant to see only their own partition.
 * @throws {StreamError} `invalid-option`
 */
export function planTasks(
  graph: Graph,
  counts: ReadonlyMap<string, number>,
  partitions: number,
  perPartition: readonly string[],
): TaskPlan {
  checkOperatorIds(graph, perPartition);
  const replicated = replicatedNodes(graph, counts);
  const edges = new Set<string>();
  const repartitioned = new Set<string>();
  const downstream = new Set<string>();
  const pinned = new Set<GraphNode>();
  for (const [at, { id, inputs }] of graph.entries()) {
    const isLocal = perPartition.includes(id);
    if (isLocal) for (const source of upstreamSources(graph, at)) pinned.add(source);
    for (const [input, { from, exchange }] of inputs.entries()) {
      if (downstream.has((graph[from] as GraphNode).id)) downstream.add(id);
      if (!exchange || partitions === 1 || isLocal || replicated.has(from)) continue;
      edges.add(edgeId(id, input));
      repartitioned.add(id);
      downstream.add(id);
    }
  }
  const shared = graph.filter(({ role }, at) => role === "source" && replicated.has(at));
  const divided = graph.filter((_, at) => !replicated.has(at));
  const watch = (nodes: readonly GraphNode[], count: number): (readonly [string, number])[] =>
    nodes
      .filter((node) => !kafkaSourceOf(node)?.partitions)
      .flatMap((node) => topicsOf(node).map((topic) => [topic, count] as const));
  return {
    partitions,
    topics: [...new Set(divided.flatMap(topicsOf))],
    watchedTopics: new Map([...watch([...pinned], partitions), ...watch(shared, 1)]),
    sharedSources: new Set(shared.map(({ id }) => id)),
    edges,
    repartitioned,
    downstream,
  };
}

/**
 * Returns the positions of the nodes that process the same records in every task: sources of
 * single-partition topics whose records end in broadcast inputs, and the operators in between.
 */
function replicatedNodes(graph: Graph, counts: ReadonlyMap<string, number>): ReadonlySet<number> {
  const feedsBroadcast = new Set<number>();
  const feedsOther = new Set<number>();
  for (const [at, { kind, inputs }] of [...graph.entries()].toReversed()) {
    if (kind === "deadLetters") continue;
    const feedsOnlyBroadcasts = feedsBroadcast.has(at) && !feedsOther.has(at);
    for (const { from, exchange } of inputs) {
      if (exchange?.by === "broadcast" || feedsOnlyBroadcasts) feedsBroadcast.add(from);
      else feedsOther.add(from);
    }
  }
  const replicated = new Set<number>();
  for (const [at, node] of graph.entries()) {
    if (!feedsBroadcast.has(at) || feedsOther.has(at)) continue;
    const hasOnePartition = topicsOf(node).every((topic) => counts.get(topic) === 1);
    if (hasOnePartition && node.inputs.every(({ from }) => replicated.has(from)))
      replicated.add(at);
  }
  return replicated;
}

function checkOperatorIds(graph: Graph, perPartition: readonly string[]): void {
  const keyed = graph.filter(isKeyed).map(({ id }) => id);
  const unknown = perPartition.find((id) => !keyed.includes(id));
  if (unknown === undefined) return;
  const message =
    `perPartition lists ${JSON.stringify(unknown)}, which is not a keyed operator. ` +
    `The keyed operators are ${JSON.stringify(keyed)}`;
  throw new StreamError("invalid-option", message);
}

function isKeyed({ inputs }: GraphNode): boolean {
  return inputs.some(({ exchange }) => exchange?.by === "key");
}

function topicsOf(node: GraphNode): readonly string[] {
  return kafkaSourceOf(node)?.topics ?? [];
}

function kafkaSourceOf(node: GraphNode): KafkaSource<unknown> | undefined {
  return node.role === "source" && node.source instanceof KafkaSource ? node.source : undefined;
}

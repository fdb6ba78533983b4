import type { Graph, GraphNode } from "../../../graph.ts";
import { StreamError } from "../../../stream-error.ts";
import { KafkaSink } from "../kafka-sink.ts";
import { KafkaSource } from "../kafka-source.ts";

/** How a pipeline is divided into tasks. */
export interface TaskPlan {
  /** Number of tasks, which is the number of partitions of each topic in `topics`. */
  readonly partitions: number;
  /** The topics of which each task reads its own partition. */
  readonly topics: readonly string[];
  /** The topics that must not get more partitions while tasks run, with their current number. */
  readonly watchedTopics: ReadonlyMap<string, number>;
  /** IDs of the sources that every task reads in full, because they feed only broadcasts. */
  readonly sharedSources: ReadonlySet<string>;
  /** IDs of the keyed operators that must receive each key in only one task. */
  readonly checkedOperators: readonly string[];
  /** IDs of the operators that would receive only one partition of a broadcast stream. */
  readonly partialBroadcasts: readonly string[];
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
 * @throws {StreamError} `invalid-graph`, `invalid-option`
 */
export function planTasks(
  graph: Graph,
  counts: ReadonlyMap<string, number>,
  perPartition: readonly string[],
): TaskPlan {
  const replicated = replicatedNodes(graph, counts);
  const partitioned = graph.filter((_, at) => !replicated.has(at));
  const topics = [...new Set(partitioned.flatMap(topicsOf))];
  const partitions = commonCount(topics, counts);
  checkOperatorIds(graph, perPartition);
  const checked = partitioned.filter(({ id }) => partitions > 1 && !perPartition.includes(id));
  const hasPartialBroadcast = ({ inputs }: GraphNode): boolean =>
    inputs.some(({ exchange, from }) => exchange?.by === "broadcast" && !replicated.has(from));
  const shared = graph.filter(({ role }, at) => role === "source" && replicated.has(at));
  const fullyRead = graph.filter((node) => !kafkaSourceOf(node)?.partitions).flatMap(topicsOf);
  return {
    partitions,
    topics,
    watchedTopics: new Map([...counts].filter(([topic]) => fullyRead.includes(topic))),
    sharedSources: new Set(shared.map(({ id }) => id)),
    checkedOperators: checked.filter(isKeyed).map(({ id }) => id),
    partialBroadcasts: checked.filter(hasPartialBroadcast).map(({ id }) => id),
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

function commonCount(topics: readonly string[], counts: ReadonlyMap<string, number>): number {
  const [count, ...others] = new Set(topics.map((topic) => counts.get(topic)));
  if (count !== undefined && others.length === 0) return count;
  const list = topics.map((topic) => `${topic} has ${counts.get(topic)}`).join(", ");
  const message =
    `all topics of a pipeline must have the same number of partitions, but ${list}. ` +
    "Copy the records to a topic with the right number in a separate pipeline";
  throw new StreamError("invalid-graph", message);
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

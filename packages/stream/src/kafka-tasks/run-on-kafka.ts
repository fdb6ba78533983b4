import type { Clock } from "@quorate/runtime";
import { is, type OptionRules, required } from "@quorate/runtime/options/internal";
import type { StateBackend } from "../core/state/state-backend.ts";
import type { Graph } from "../graph/graph.ts";
import type { Pipeline } from "../api/pipeline.ts";
import { type DropReport, warnOfDropped } from "../job/dropped-records.ts";
import { StreamError, validate } from "../base/stream-error.ts";
import { KafkaClient } from "../connectors/kafka/kafka-client.ts";
import {
  type BrokerAddress,
  CONNECTION_RULES,
  type KafkaOptions,
} from "../connectors/kafka/kafka-options.ts";
import {
  changelogMarker,
  checkFirstStart,
  checkPartitionCounts,
  createInternalTopic,
} from "./internal-topics.ts";
import { lastCommit } from "./logged-rows.ts";
import { Membership } from "./membership.ts";
import { edgeId, RECEIVED_ID } from "./repartitioned-graph.ts";
import { type KafkaProgram, RunningProgram } from "./running-program.ts";
import type { TaskOptions } from "./task.ts";
import { inputTopics, planTasks, type TaskPlan } from "./task-plan.ts";
import { clockOf } from "../connectors/shared/dependencies.ts";

/** Options for `runOnKafka`. */
export interface KafkaProgramOptions<
  Address extends BrokerAddress = string,
> extends KafkaOptions<Address> {
  /**
   * The application's name. It must be the same on all machines and unique in the Kafka cluster. It
   * names the consumer group, the transactional IDs (`NAME/3`) and the topics `NAME-changelog` and
   * `NAME-repartition`.
   */
  readonly application: string;
  /** Interval between commits, in ms. Output is delayed by up to this long. @default 1000 */
  readonly commitEveryMs?: number;
  /** Time without a heartbeat after which a process loses its partitions, in ms. @default 10000 */
  readonly sessionTimeoutMs?: number;
  /** Maximum duration of a transaction, in ms. Must exceed `commitEveryMs`. @default 60000 */
  readonly transactionTimeoutMs?: number;
  /** Replication factor of the topics that `runOnKafka` creates. @default the brokers' default */
  readonly changelogReplicas?: number;
  /**
   * Stores keyed state on disk. Pass `lmdbState` from `@quorate/stream/lmdb`, with a directory that
   * only this process uses. The files are a cache of the changelog: a partition that returns to
   * this process within 12 hours replays only the newer changes.
   *
   * @default in memory
   */
  readonly state?: StateBackend;
  /**
   * IDs of keyed operators that work on each partition separately, such as a partial sum that a
   * later operator combines. Their records stay in their task, and they follow its watermark alone.
   *
   * @default none
   */
  readonly perPartition?: readonly string[];
  /** IDs of removed operators whose state and waiting records are discarded. @default none */
  readonly allowDropped?: readonly string[];
  /**
   * Called with this process's totals before the commit that includes an operator's first late,
   * invalid or skipped record. Further drops are reported at most every 10 minutes, and when the
   * program stops. If it throws or rejects, the program fails.
   *
   * @default emits the process warning `QUORATE_RECORDS_DROPPED`
   */
  readonly onDropped?: (dropped: DropReport) => unknown;
}

const RULES: OptionRules<KafkaProgramOptions<BrokerAddress>> = {
  ...CONNECTION_RULES,
  application: required(is.nonEmptyString),
  commitEveryMs: is.positiveNumber,
  sessionTimeoutMs: is.positiveNumber,
  transactionTimeoutMs: is.positiveNumber,
  changelogReplicas: is.either(is.integer({ min: 1 }), is.oneOf(-1)),
  state: is.object("a state backend, such as the result of lmdbState", ["open"]),
  perPartition: is.arrayOf(is.nonEmptyString),
  allowDropped: is.arrayOf(is.string),
  onDropped: is.function,
};

const DEFAULTS = {
  commitEveryMs: 1_000,
  sessionTimeoutMs: 10_000,
  transactionTimeoutMs: 60_000,
  changelogReplicas: -1,
  perPartition: [],
  allowDropped: [],
  onDropped: warnOfDropped,
};

type Settings = KafkaProgramOptions<BrokerAddress> &
  Required<Pick<KafkaProgramOptions<BrokerAddress>, keyof typeof DEFAULTS>>;

/**
 * Runs a pipeline on every machine that calls this with the same options. As in Kafka Streams, the
 * processes share the partitions of the input topics. Each partition is a task: an instance of the
 * pipeline with its own state, which is restored from a changelog topic when the task moves. One
 * transaction commits output, state changes and positions, so consumers with `read_committed` see
 * the effect of each record exactly once, even after a crash.
 *
 * All sources and sinks must be Kafka's. At each `keyBy`, records move to the task of their key
 * through an internal topic, so they must be plain data. The number of tasks is the highest number
 * of partitions among the input topics at the application's first start.
 *
 * @throws {StreamError} `invalid-option`, `invalid-graph`, `incompatible-state`, `unavailable`
 */
export async function runOnKafka(
  pipeline: Pipeline,
  options: KafkaProgramOptions<BrokerAddress>,
  dependencies?: { readonly clock?: Clock },
): Promise<KafkaProgram> {
  validate.argument("pipeline", pipeline, is.object("a pipeline from createPipeline()", ["from"]));
  const settings = settingsOf(options);
  const clock = clockOf("runOnKafka", dependencies);
  const { application, commitEveryMs, transactionTimeoutMs, sessionTimeoutMs, state } = settings;
  const graph = pipeline.checkedGraph();
  const prepared = await prepareApplication(graph, settings);
  const { topics, partitions } = prepared.plan;
  const group = { group: application, topics, partitions, sessionTimeoutMs };
  const membership = new Membership(settings, group);
  const program = new RunningProgram({
    membership,
    taskOptions: {
      connection: settings,
      graph,
      ...prepared,
      application,
      state,
      allowDropped: settings.allowDropped,
      commitEveryMs,
      transactionTimeoutMs,
      clock,
    },
    fencedDelayMs: sessionTimeoutMs,
    onDropped: settings.onDropped,
  });
  try {
    await program.start();
    return program;
  } catch (error) {
    await program.stop();
    throw error;
  }
}

function settingsOf(options: KafkaProgramOptions<BrokerAddress>): Settings {
  const settings = { ...DEFAULTS, ...validate.options("runOnKafka", options, RULES) };
  const { transactionTimeoutMs, commitEveryMs } = settings;
  if (transactionTimeoutMs > commitEveryMs) return settings;
  const message = `transactionTimeoutMs (${transactionTimeoutMs}) must exceed commitEveryMs (${commitEveryMs})`;
  throw new StreamError("invalid-option", message);
}

/** Plans the tasks, and creates the internal topics that are missing. */
async function prepareApplication(
  graph: Graph,
  settings: Settings,
): Promise<Pick<TaskOptions, "plan" | "changelog" | "repartition" | "marker">> {
  const { application, perPartition, changelogReplicas: replicas } = settings;
  const topics = inputTopics(graph);
  const client = new KafkaClient(settings);
  try {
    const counts = new Map<string, number>();
    for (const topic of topics) counts.set(topic, await client.partitionCount(topic));
    const wanted = planTasks(graph, counts, Math.max(...counts.values()), perPartition);
    const changelog = await createInternalTopic(settings, "changelog", wanted.partitions, replicas);
    const tasks = await client.partitionCount(changelog);
    const marker = changelogMarker(await client.topicId(changelog));
    const stored = await lastCommit(client, changelog, 0);
    if (stored.size === 0) await checkFirstStart(client, application, marker, topics);
    const plan = planTasks(graph, counts, tasks, perPartition);
    checkPerPartition(graph, plan, stored);
    await checkPartitionCounts(client, plan.watchedTopics, "cached");
    if (plan.edges.size > 0) await createInternalTopic(settings, "repartition", tasks, replicas);
    return { plan, changelog, marker, repartition: `${application}-repartition` };
  } finally {
    await client.close();
  }
}

/** @throws {StreamError} `incompatible-state` if `perPartition` has changed for stored state */
function checkPerPartition(
  graph: Graph,
  { edges }: TaskPlan,
  stored: ReadonlyMap<string, unknown>,
): void {
  for (const { id, inputs } of graph) {
    const changed = inputs.filter((_, input) => {
      return stored.has(id) && edges.has(edgeId(id, input)) !== stored.has(edgeId(id, input));
    });
    const wasLocal = !stored.has(edgeId(id, 0));
    const name = JSON.stringify(id);
    // The producers may write each record to all partitions, which repartitioning would repeat.
    if (wasLocal && changed.some(({ exchange }) => exchange?.by === "broadcast")) {
      const message =
        `the state of operator ${id} was stored while each task received only one partition of its ` +
        `broadcast stream. Set perPartition: [${name}], or use a new application name`;
      throw new StreamError("incompatible-state", message);
    }
    // Without a repartition topic so far, a handover moves the state.
    if (changed.length === 0 || !stored.has(RECEIVED_ID)) continue;
    const message =
      `the state of operator ${id} was stored ${wasLocal ? "with" : "without"} ${name} in ` +
      "perPartition, or with other inputs. Undo that change, or use a new application name";
    throw new StreamError("incompatible-state", message);
  }
}

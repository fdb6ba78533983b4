import { is, type OptionRules } from "@quorate/runtime/options/internal";
import { isPromiseLike } from "../base/is-promise-like.ts";
import { checkFunction } from "../base/check-function.ts";
import type { DeadLetter, ErrorPolicy } from "../core/channels/error-policy.ts";
import { checkGraph } from "../graph/check-graph.ts";
import type { Channel } from "../core/channels/channel.ts";
import type { StateMigration } from "../core/state/migrations.ts";
import type { OperatorContext } from "../core/operators/operator-context.ts";
import { noEventTime, type WatermarkStrategy } from "../core/time/watermarks.ts";
import type { Sink, Source } from "../graph/connector.ts";
import { DataStream } from "./data-stream.ts";
import { type DeadLetterSink, withDeadLetters } from "../graph/dead-letters.ts";
import { toMermaid } from "./explain.ts";
import {
  defaultKindOf,
  type Graph,
  type GraphInput,
  type GraphNode,
  type OperatorNode,
} from "../graph/graph.ts";
import type { PipelineMetrics } from "../run/metrics.ts";
import { stagesOf } from "../graph/stages.ts";
import { StreamError, validate } from "../base/stream-error.ts";

export interface FromOptions<T> {
  /**
   * Assigns timestamps and watermarks to the records.
   *
   * @default noEventTime()
   */
  readonly watermarks?: WatermarkStrategy<T>;
  /**
   * The table of a `tableJoin` counts as loaded once it has delivered nothing for this long, in ms.
   * Later windows then stop waiting for it. It applies only to a table without `watermarks`.
   *
   * @default windows wait until the source ends or reports that it is caught up
   */
  readonly loadedAfterMs?: number;
}

const FROM_RULES: OptionRules<FromOptions<unknown>> = {
  watermarks: is.object("a strategy such as boundedDisorder(timestampOf, boundMs)", [
    "timestampOf",
    "after",
  ]),
  loadedAfterMs: is.positiveNumber,
};

/**
 * Creates an empty pipeline. Nothing runs until you pass it to `runPipeline`.
 *
 * An operator's default ID is its kind and position, which changes when you edit the program. Call
 * `named` on each source and stateful operator. Otherwise a start after such an edit fails with
 * `incompatible-state`, and the message has the names to write.
 *
 * @example
 * ```ts
 * import { createPipeline, fromArray, runPipeline } from "@quorate/stream";
 * import { linesSink } from "@quorate/stream/lines";
 *
 * const orders = [
 *   { district: "north", cents: 1200 },
 *   { district: "south", cents: 500 },
 * ];
 *
 * const pipeline = createPipeline();
 * pipeline
 *   .from(fromArray(orders))
 *   .filter(({ cents }) => cents >= 1000)
 *   .map(({ district, cents }) => `${district} ${cents}`)
 *   .to(linesSink(process.stdout), "large-orders");
 *
 * await runPipeline(pipeline).done; // Prints "north 1200".
 * ```
 *
 * @see The guide `docs/reference/stream.md`, which ships with this package.
 */
export function createPipeline(...extra: never[]): Pipeline {
  validate.noOptions("createPipeline", extra[0], "pass them to runPipeline");
  return new Pipeline();
}

/** A graph of sources, operators and sinks. */
export class Pipeline {
  /** The methods identify a node by its index here, called `at`. */
  readonly #nodes: GraphNode[] = [];
  #deadLetters: DeadLetterSink | undefined;

  /** Adds a source and returns the stream of its records. */
  from<T>(source: Source<T>, options: FromOptions<T> = {}): DataStream<T> {
    if (typeof source?.open !== "function") {
      throw new StreamError("invalid-option", "from takes a source, such as fromArray([1, 2])");
    }
    const { watermarks, loadedAfterMs } = validate.options("from", options, FROM_RULES);
    return this.add<T>({
      role: "source",
      kind: "source",
      inputs: [],
      source: source as unknown as Source<never>,
      watermarks: watermarks ?? noEventTime(),
      isUntimed: watermarks === undefined,
      ...(loadedAfterMs !== undefined && { loadedAfterMs }),
    });
  }

  /** The nodes of the pipeline, including those that collect dead letters. */
  get graph(): Graph {
    return this.#withDeadLetters(this.#nodes);
  }

  /**
   * Returns the graph for a run, after `checkGraph`. `sinks` are added for this run only.
   *
   * @internal
   */
  checkedGraph(...sinks: Graph): Graph {
    const nodes = [...this.#nodes, ...sinks];
    checkGraph(nodes);
    return this.#withDeadLetters(nodes);
  }

  /**
   * Sends every record that a source or operator fails on to `sink`, with the operator's ID, the
   * error message and the record's place. Dead letters are counted, and have the delivery guarantee
   * of the sink.
   *
   * This overrides the run's `onError`. An operator's own `onError` overrides both.
   *
   * @throws {StreamError} `invalid-graph` if the pipeline already has a dead-letter sink
   */
  deadLettersTo(sink: Sink<DeadLetter>, id: string): this {
    checkSink("deadLettersTo", sink, id);
    if (this.#deadLetters) {
      throw new StreamError("invalid-graph", `dead letters already go to ${this.#deadLetters.id}`);
    }
    this.#deadLetters = { sink, id };
    return this;
  }

  /**
   * Describes the graph as a Mermaid flowchart. With the result of `PipelineRun.metrics`, it also
   * shows each operator's counts and the source that it is waiting for.
   */
  explain(metrics?: Pick<PipelineMetrics, "operators">): string {
    return toMermaid(this.graph, metrics);
  }

  /** @internal */
  add<Out>(node: Unnamed<GraphNode>): DataStream<Out> {
    const at = this.#nodes.length;
    const id = `${node.kind}-${at}`;
    const isTaken = this.#nodes.some((other) => other.id === id);
    this.#nodes.push({ ...node, id: isTaken ? `${id}+` : id, hasDefaultId: true });
    return new DataStream(this, { from: at });
  }

  /** @internal */
  operator<Out>(
    kind: string,
    inputs: readonly GraphInput[],
    create: (context: OperatorContext, next: Channel<Out>) => readonly Channel<never>[],
  ): DataStream<Out> {
    return this.add({ role: "operator", kind, inputs, create });
  }

  /**
   * Marks the operator of `stream` as one whose results depend on timestamps.
   *
   * @internal
   */
  requireEventTime<T>(stream: DataStream<T>): DataStream<T> {
    const at = stream.output.from;
    this.#nodes[at] = { ...(this.#nodes[at] as OperatorNode), usesEventTime: true };
    return stream;
  }

  /**
   * Records the user's functions of the operator of `stream`. A later call replaces them.
   *
   * @internal
   */
  identify<T>(stream: DataStream<T>, ...functions: readonly unknown[]): DataStream<T> {
    const at = stream.output.from;
    this.#nodes[at] = { ...(this.#nodes[at] as GraphNode), functions };
    return stream;
  }

  /** @internal */
  checkSame(other: Pipeline): void {
    if (other === this) return;
    const message = "cannot combine streams of different pipelines; read both with one pipeline";
    throw new StreamError("invalid-graph", message);
  }

  /** @internal */
  sink<T>(input: GraphInput, sink: Sink<T>, id: string): void {
    checkSink("to", sink, id);
    this.#nodes.push({
      role: "sink",
      kind: "sink",
      id,
      inputs: [input],
      sink: sink as unknown as Sink<never>,
    });
  }

  /** @internal */
  setErrorPolicy(at: number, onError: ErrorPolicy): void {
    this.#nodes[at] = { ...(this.#nodes[at] as GraphNode), onError };
    // An operator can consist of several nodes. Its other stages follow its policy and its name.
    for (const [, stage] of stagesOf(this.#nodes, at)) this.setErrorPolicy(stage, onError);
  }

  /** @internal */
  addMigration(at: number, state: string, migration: StateMigration): void {
    validate.argument("the name of a state", state, is.string);
    validate.argument(`the version of state ${state}`, migration?.version, is.integer({ min: 2 }));
    checkFunction(`migrate of state ${state}`, Reflect.get(migration, "migrate"));
    const node = this.#nodes[at] as GraphNode;
    const migrations = { ...node.migrations, [state]: checkedMigration(state, migration) };
    this.#nodes[at] = { ...node, migrations };
  }

  /** @internal */
  rename(at: number, id: string): void {
    const otherAt = this.#nodes.findIndex((node, other) => node.id === id && other !== at);
    const other = this.#nodes[otherAt];
    if (other && !other.hasDefaultId) {
      throw new StreamError("invalid-graph", `two operators are named ${id}`);
    }
    // The name may be the default ID from an earlier program, which another node has by now.
    if (other) this.#nodes[otherAt] = { ...other, id: `${id}+` };
    const node = this.#nodes[at] as GraphNode;
    this.#nodes[at] = { ...node, id, hasDefaultId: false };
    // Under such a name, the stages need their earlier default IDs too.
    const shift = defaultKindOf(id) === node.kind && parseInt(id.slice(node.kind.length + 1)) - at;
    for (const [label, stage] of stagesOf(this.#nodes, at)) {
      const { kind } = this.#nodes[stage] as GraphNode;
      this.rename(stage, shift === false ? `${id} (${label})` : `${kind}-${stage + shift}`);
    }
  }

  #withDeadLetters(nodes: Graph): Graph {
    return this.#deadLetters ? withDeadLetters(nodes, this.#deadLetters) : nodes;
  }
}

/** A promise in the state would fail every checkpoint, and the run would restart forever. */
function checkedMigration(state: string, migration: StateMigration): StateMigration {
  return {
    version: migration.version,
    migrate(value, fromVersion) {
      const migrated = migration.migrate(value, fromVersion);
      if (!isPromiseLike(migrated)) return migrated;
      const message = `migrate of state ${state} returned a promise; it must return the new value`;
      throw new StreamError("incompatible-state", message);
    },
  };
}

function checkSink<T>(method: string, sink: Sink<T>, id: string): void {
  if (typeof sink?.open === "function" && typeof id === "string" && id !== "") return;
  const message = `${method} takes a sink and its ID, such as ${method}(new MemorySink(), "out")`;
  throw new StreamError("invalid-option", message);
}

type Unnamed<Node> = Node extends GraphNode ? Omit<Node, "id"> : never;

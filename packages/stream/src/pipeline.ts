import { emitWarning } from "@quorate/runtime";
import type { Channel } from "./core/channel.ts";
import type { DeadLetter, ErrorPolicy } from "./core/record-place.ts";
import type { StateMigration } from "./core/state/migrations.ts";
import type { OperatorContext } from "./core/operator-context.ts";
import { noEventTime, type WatermarkStrategy } from "./core/time/watermarks.ts";
import type { Sink, Source } from "./connector.ts";
import { DataStream } from "./data-stream.ts";
import { type DeadLetterSink, withDeadLetters } from "./dead-letters.ts";
import { explained } from "./explain.ts";
import type { Graph, GraphInput, GraphNode } from "./graph.ts";
import type { PipelineMetrics } from "./run/metrics.ts";
import { StreamError } from "./stream-error.ts";

export interface FromOptions<T> {
  /** Where event time comes from. @default noEventTime() */
  readonly watermarks?: WatermarkStrategy<T>;
}

/**
 * A program of sources, operators and sinks, as data: nothing runs yet.
 *
 * Operators that are not `named` have ids of their kind and number. Name those with state: a change of
 * the program then leaves the others' ids as they are, and a checkpoint still fits.
 */
export function createPipeline(): Pipeline {
  return new Pipeline();
}

export class Pipeline {
  readonly #nodes: GraphNode[] = [];
  #deadLetters: DeadLetterSink | undefined;

  from<T>(
    source: Source<T>,
    { watermarks = noEventTime<T>() }: FromOptions<T> = {},
  ): DataStream<T> {
    if (typeof source?.open !== "function") {
      throw new StreamError("invalid-option", "from takes a source, such as fromArray([1, 2])");
    }
    return this.add<T>({
      role: "source",
      kind: "source",
      inputs: [],
      source: source as unknown as Source<never>,
      watermarks: watermarks as unknown as WatermarkStrategy<never>,
    });
  }

  get graph(): Graph {
    return this.#deadLetters ? withDeadLetters(this.#nodes, this.#deadLetters) : this.#nodes;
  }

  /**
   * Returns the graph for a run. Warns if the results of some operator reach no sink, which is not
   * an error because a function may have side effects.
   *
   * @throws {StreamError} `invalid-graph` if the pipeline has no source
   * @internal
   */
  checkedGraph(): Graph {
    if (this.#nodes.length === 0) {
      throw new StreamError("invalid-graph", "the pipeline has no source; add one with from()");
    }
    const { graph } = this;
    const read = new Set(this.#nodes.flatMap(({ inputs }) => inputs.map(({ from }) => from)));
    const unread = this.#nodes.filter(({ role }, at) => role !== "sink" && !read.has(at));
    if (unread.length > 0) {
      const ids = unread.map(({ id }) => id).join(", ");
      emitWarning(
        "QUORATE_STREAM_NO_SINK",
        `the output of ${ids} reaches no sink and is discarded; end the stream with .to(sink, id)`,
      );
    }
    return graph;
  }

  /**
   * Records that any source or operator fails on go to `sink`, with its id, the error's message and the
   * record's place, and are counted; those of operators with a policy of their own (`onError`) do as that
   * says. Goes before the run's `onError`. What the sink guarantees holds for them, too.
   *
   * @throws {StreamError} `invalid-graph` if they have a sink already
   */
  deadLettersTo(sink: Sink<DeadLetter>, id: string): this {
    if (this.#deadLetters) {
      throw new StreamError("invalid-graph", `dead letters go to ${this.#deadLetters.id} already`);
    }
    this.#deadLetters = { sink, id };
    return this;
  }

  /** The graph as Mermaid; with what `PipelineRun.metrics` tells, what each operator did or waits for. */
  explain(metrics?: Pick<PipelineMetrics, "operators">): string {
    return explained(this.graph, metrics);
  }

  /** @internal */
  add<Out>(node: Unnamed<GraphNode>): DataStream<Out> {
    const at = this.#nodes.length;
    this.#nodes.push({ ...node, id: `${node.kind}-${at}` });
    return new DataStream(this, { from: at });
  }

  /** @internal */
  operator<Out>(
    kind: string,
    inputs: readonly GraphInput[],
    create: (context: OperatorContext, next: Channel<Out>) => readonly Channel<never>[],
  ): DataStream<Out> {
    return this.add({ role: "operator", kind, inputs, create: create });
  }

  /** @internal */
  sink<T>(input: GraphInput, sink: Sink<T>, id: string): void {
    if (typeof sink?.open !== "function" || typeof id !== "string" || id === "") {
      throw new StreamError(
        "invalid-option",
        'to takes a sink and its id: to(new MemorySink(), "out")',
      );
    }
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
  }

  /** @internal */
  addMigration(at: number, state: string, migration: StateMigration): void {
    if (!(Number.isInteger(migration.version) && migration.version >= 2)) {
      throw new StreamError(
        "invalid-option",
        `the version of state ${state} must be a whole number from 2`,
      );
    }
    const node = this.#nodes[at] as GraphNode;
    this.#nodes[at] = { ...node, migrations: { ...node.migrations, [state]: migration } };
  }

  /** @internal */
  rename(at: number, id: string): void {
    if (this.#nodes.some((node, other) => node.id === id && other !== at)) {
      throw new StreamError("invalid-graph", `two operators are named ${id}`);
    }
    this.#nodes[at] = { ...(this.#nodes[at] as GraphNode), id };
  }
}

type Unnamed<Node> = Node extends GraphNode ? Omit<Node, "id"> : never;

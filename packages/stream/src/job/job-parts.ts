import { messageOf } from "@quorate/runtime/options/internal";
import { recordFailed } from "../base/record-failed.ts";
import type { RecordLocation } from "../base/record-location.ts";
import type { Channel } from "../core/channels/channel.ts";
import { onRecordError } from "../core/channels/error-policy.ts";
import { ExchangeGate, type GateContext, gateStates } from "../core/exchange/exchange-gate.ts";
import { ExchangeOutput } from "../core/exchange/exchange-output.ts";
import type { Deferred } from "../core/channels/deferred.ts";
import type { Backpressure, Flow } from "../core/channels/flow.ts";
import { Port } from "../core/operators/inputs.ts";
import { Operator } from "../core/operators/operator.ts";
import type { OperatorContext } from "../core/operators/operator-context.ts";
import { OperatorCounter } from "./operator-counts.ts";
import { OperatorInput, type OnRecordError } from "../core/channels/operator-input.ts";
import { Outputs, type Reader } from "../core/channels/outputs.ts";
import { SinkBuffer } from "../core/channels/sink-buffer.ts";
import { SourceInput } from "../core/sources/source-input.ts";
import type { LayerPieces, OperatorLayer } from "../core/state/layer.ts";
import { factsOf } from "./program-facts.ts";
import { MISSING_TIME, TimestampCheck } from "../core/operators/timestamp-check.ts";
import { type UntimedPaths, untimedPaths } from "../graph/untimed-paths.ts";
import { gateId, layersOf } from "./restored-layers.ts";
import type { Filling, PagedRows } from "../core/state/row-store.ts";
import type { OpenState } from "../core/state/state-backend.ts";
import { TimeSlice } from "../core/channels/time-slice.ts";
import { Horizon } from "../core/sources/horizon.ts";
import { TickedTime } from "../core/time/ticked-time.ts";
import { type ExchangeEdge, Wiring } from "./wiring.ts";
import { type Graph, type GraphNode, isUserFunction, type SourceNode } from "../graph/graph.ts";
import type { ExchangeOptions, JobOptions } from "./job.ts";
import { StreamError } from "../base/stream-error.ts";
import { tableLoadOptions } from "../graph/table-sources.ts";

/** An operator that had to pause while it was firing timers. */
export interface Stopped {
  readonly flow: Flow;
  /** Pauses the operator's input. */
  readonly backpressure: Backpressure;
  readonly resume: () => boolean;
}

/** Rows that must be notified when the checkpoint with their layer is stored. */
export type KeptRows = Pick<PagedRows<never>, "kept">;

/** Callbacks from the operators to their job. */
export interface JobHooks {
  /** Called when a barrier reaches the end of a chain. */
  readonly onBarrier: () => void;
  readonly keep: (id: string, layer: OperatorLayer) => void;
  readonly keepPieces: (id: string, pieces: LayerPieces, rows: KeptRows | undefined) => void;
  readonly stop: (stopped: Stopped) => void;
  /** Called when `resume` has work to do. */
  readonly wake: () => void;
  readonly place: () => RecordLocation | undefined;
}

/** Creates one instance of each operator of a graph and connects them. */
export class JobParts {
  readonly time: TickedTime;
  readonly slice: TimeSlice;
  readonly sources: Map<string, SourceInput<unknown>> = new Map();
  readonly sinks: Map<string, SinkBuffer<unknown>> = new Map();
  readonly outputs: ExchangeOutput[] = [];
  readonly gates: ExchangeGate[] = [];
  /** Operators that emit asynchronously, in graph order. */
  readonly deferred: { readonly flow: Flow; readonly deferred: Deferred }[] = [];
  readonly counters: Map<string, OperatorCounter> = new Map();
  /** Why each operator dropped its first invalid or skipped record, by operator ID. */
  readonly dropReasons: Map<string, string> = new Map();
  /** The IDs of the nodes that store nothing in a checkpoint. */
  readonly stateless: Set<string> = new Set();
  /** State that must be loaded before the first record. */
  readonly restoring: Filling[] = [];
  /** Number of chain ends: sinks, exchange outputs and operators that nothing reads. */
  ends = 0;
  readonly #graph: Graph;
  readonly #program: Graph;
  readonly #untimed: UntimedPaths;
  readonly #options: JobOptions;
  readonly #hooks: JobHooks;
  readonly #wiring: Wiring;
  readonly #horizonMs: number;
  readonly #state: OpenState | undefined;
  /**
   * Whether operators get an `OperatorInput`. If any operator skips errors, all need one. Otherwise
   * the skipping operator would also swallow the errors of the operators downstream.
   */
  readonly #wrapsInputs: boolean;

  constructor(graph: Graph, options: JobOptions, hooks: JobHooks) {
    this.#graph = graph;
    this.#program = options.program ?? graph;
    this.#untimed = untimedPaths(this.#program);
    this.#options = options;
    this.#hooks = hooks;
    const { isObserved = false, onError = "fail" } = options;
    this.#wrapsInputs = isObserved || graph.some((node) => (node.onError ?? onError) !== "fail");
    this.time = new TickedTime(options.nowMs);
    this.slice = new TimeSlice(options.clock);
    const limitsMs = graph.map((node) =>
      node.role === "source" ? this.#maxAheadMs(node) : Infinity,
    );
    this.#horizonMs = options.nowMs + Math.min(...limitsMs);
    const hasExchanges = (options.subtasks ?? 1) > 1 || this.#hasOvertakenEvents();
    this.#wiring = new Wiring(graph, hasExchanges, this.slice);
    for (const { id } of graph) this.counters.set(id, new OperatorCounter());
    const { subtask = 0, subtasks = 1, keyGroups, codec } = options;
    this.#state = options.state?.open({ subtask, subtasks, keyGroups, codec });
    try {
      this.#createOperators();
      this.#state?.opened();
    } catch (error) {
      void this.close();
      throw error;
    }
    this.time.startInGraphOrder();
  }

  /** Aborts asynchronous calls, and closes the state backend's files. */
  async close(): Promise<void> {
    for (const { deferred } of this.deferred) deferred.close();
    await this.#state?.close();
  }

  #maxAheadMs({ watermarks }: SourceNode): number {
    return this.#options.nowMs < MIN_REAL_TIME_MS ? Infinity : (watermarks.maxAheadMs ?? Infinity);
  }

  /** Whether the checkpoint has events that only a gate can replay, even in a single subtask. */
  #hasOvertakenEvents(): boolean {
    return this.#graph.some(({ id, inputs }) =>
      inputs.some((_, input) =>
        gateStates(this.#checkpointContextOf(gateId(id, input))).some((one) => one.overtaken),
      ),
    );
  }

  /** Creates the operators in reverse order, because each needs the channel to its readers. */
  #createOperators(): void {
    const readers = this.#graph.map((): Reader[] => []);
    const sources: [string, SourceInput<unknown>][] = [];
    const sinks: [string, SinkBuffer<unknown>][] = [];
    for (let at = this.#graph.length - 1; at >= 0; at--) {
      const node = this.#graph[at] as GraphNode;
      const outputs = new Outputs(readers[at] as Reader[], this.#hooks.onBarrier);
      if (readers[at]?.length === 0) this.ends++;
      let channels: readonly Channel<unknown>[] = [];
      if (node.role === "source") {
        sources.unshift([node.id, this.#source(node, at, outputs)]);
      } else if (node.role === "sink") {
        const buffer = this.#sink(node.id, at);
        sinks.unshift([node.id, buffer]);
        channels = [buffer];
      } else {
        channels = this.#operator(node, at, outputs);
      }
      // If one stream feeds two inputs of a reader, the first input receives each event first.
      for (let input = node.inputs.length - 1; input >= 0; input--) {
        const { from, tag } = node.inputs[input] as GraphNode["inputs"][number];
        const channel = this.#exchanged(at, input, channels[input] as Channel<unknown>);
        readers[from]?.unshift({ tag, channel });
      }
    }
    for (const [id, source] of sources) this.sources.set(id, source);
    for (const [id, sink] of sinks) this.sinks.set(id, sink);
  }

  #source(
    node: GraphNode & { role: "source" },
    at: number,
    outputs: Outputs,
  ): SourceInput<unknown> {
    const context = this.#contextOf(node.id, at, outputs);
    const counter = this.counters.get(node.id) as OperatorCounter;
    const marking = this.#untimed.marked.has(node.id) && { timestampOf: () => MISSING_TIME };
    const source = new SourceInput<unknown>(
      context,
      outputs.main,
      (marking ? { ...node.watermarks, ...marking } : node.watermarks) as never,
      new Horizon(node.id, this.#maxAheadMs(node), this.time),
      this.#onError(node, context),
      ({ invalid = 0, skipped = 0, reason }) => {
        counter.dropped.invalid += invalid;
        counter.dropped.skipped += skipped;
        if (reason && !this.dropReasons.has(node.id)) this.dropReasons.set(node.id, reason);
      },
      tableLoadOptions(this.#graph, node),
    );
    counter.inputs = [source];
    return source;
  }

  #sink(id: string, at: number): SinkBuffer<unknown> {
    this.#rejectStored(id);
    const { sinkRecords = SINK_RECORDS } = this.#options;
    const backpressure = this.#wiring.backpressureOn(at);
    const buffer = new SinkBuffer<unknown>(sinkRecords, backpressure, this.#hooks.onBarrier);
    (this.counters.get(id) as OperatorCounter).inputs = [buffer];
    return buffer;
  }

  /** Creates an operator and returns the channels that feed its inputs. */
  #operator(
    node: GraphNode & { role: "operator" },
    at: number,
    outputs: Outputs,
  ): readonly Channel<unknown>[] {
    const context = this.#contextOf(node.id, at, outputs);
    let inputs = node.create(context, outputs.main) as readonly Channel<unknown>[];
    if (inputs[0] instanceof Operator) this.#rejectStored(node.id);
    inputs.forEach((input, number) => {
      if (input instanceof Port) input.backpressure = this.#wiring.backpressureOnInput(at, number);
    });
    if (this.#untimed.checked.has(node.id))
      inputs = inputs.map((input) => new TimestampCheck(node.id, input));
    if (!this.#wrapsInputs) return inputs;
    const handler = this.#onError(node, context);
    const onTimerError = (error: unknown): never => {
      throw recordFailed(node.id, error, undefined);
    };
    const counter = this.counters.get(node.id) as OperatorCounter;
    const observed = inputs.map(
      (input) => new OperatorInput(input, handler, onTimerError, () => counter.onBarrier()),
    );
    counter.inputs = observed;
    return observed;
  }

  /**
   * Throws if the checkpoint has state for a node that is now stateless. Only the last layer counts,
   * because older ones may have state that an earlier run was allowed to discard.
   */
  #rejectStored(id: string): void {
    const { restored, allowDropped } = this.#options;
    this.stateless.add(id);
    if (!restored?.at(-1)?.operators.has(id) || allowDropped?.includes(id)) return;
    const message = `the checkpoint has state for ${id}, which is now stateless; restore that operator, or discard its state with allowDropped`;
    throw new StreamError("incompatible-state", message);
  }

  /**
   * A source that ends next to an endless one would otherwise hold the windows back forever, and
   * nothing but the end closes a window without event time.
   */
  #closesWindows(at: number): boolean {
    const { closeWindowsAtEnd, hasDurableCheckpoints } = this.#options;
    const endless = this.#graph.map((node) => node.role === "source" && node.source.isEndless);
    const isBesideEndless = !endless[at] && endless.includes(true);
    const isOnlyEnd = this.#untimed.closing.has((this.#graph[at] as GraphNode).id);
    return closeWindowsAtEnd ?? (!hasDurableCheckpoints || isBesideEndless || isOnlyEnd);
  }

  #onError({ id, onError }: GraphNode, context: OperatorContext): OnRecordError {
    const counter = this.counters.get(id) as OperatorCounter;
    const applyPolicy = onRecordError({
      id,
      policy: onError ?? this.#options.onError ?? "fail",
      place: this.#hooks.place,
      sideOutput: (tag) => context.sideOutput(tag),
      countFailed: (tag) => counter.countFailed(tag !== undefined && context.isRead(tag)),
    });
    return (error, record, timestampMs) => {
      applyPolicy(error, record, timestampMs);
      if (counter.dropped.skipped === 0 || this.dropReasons.has(id)) return;
      this.dropReasons.set(id, messageOf(error));
    };
  }

  #contextOf(id: string, at: number, outputs: Outputs): OperatorContext {
    const { pieces, isLogged = false } = this.#options;
    const counter = this.counters.get(id) as OperatorCounter;
    const flow = this.#wiring.flows[at] as Flow;
    const backpressure = this.#wiring.backpressureOn(at);
    const state = this.#state;
    const context: OperatorContext = {
      ...this.#checkpointContextOf(id),
      isNamed: !this.#graph[at]?.hasDefaultId,
      facts: id === this.#program[0]?.id ? factsOf(this.#program) : undefined,
      isUserFunction: isUserFunction(this.#graph[at] as GraphNode),
      ...(pieces && { pieces }),
      isLogged,
      closesWindows: this.#closesWindows(at),
      mayDropState: this.#options.allowDropped?.includes(id) ?? false,
      processingTime: this.time,
      migrations: this.#graph[at]?.migrations ?? {},
      restoring: (filling) => void this.restoring.push(filling),
      ...(state && { pagedRows: () => state.rowsOf(id) }),
      flow,
      keepPieces: (_, made, rows) => {
        counter.onBarrier();
        this.#hooks.keepPieces(id, made, rows);
      },
      countLate: (watermarkMs, tag) =>
        counter.countLate(watermarkMs, tag !== undefined && context.isRead(tag)),
      isRead: ({ name }) => outputs.isRead(name),
      observe: (measure) => void (counter.look = measure),
      stop: (resume) => {
        backpressure.set(true);
        this.#hooks.stop({ flow, backpressure, resume });
      },
      defer: (deferred) => {
        // Operators are created in reverse order.
        this.deferred.unshift({ flow, deferred });
        return {
          hold: (isOn) => backpressure.set(isOn),
          wake: this.#hooks.wake,
          failed: this.#onError(this.#graph[at] as GraphNode, context),
        };
      },
      sideOutput: ({ name }) => outputs.side(name),
    };
    return context;
  }

  #checkpointContextOf(id: string): GateContext {
    const { subtask = 0, subtasks = 1, keyGroups, codec, restored = [] } = this.#options;
    return {
      id,
      keyGroups,
      codec,
      horizonMs: this.#horizonMs,
      subtask,
      subtasks,
      restored: layersOf(id, restored, keyGroups, subtask, subtasks),
      keep: (_, layer) => {
        this.counters.get(id)?.onBarrier();
        this.#hooks.keep(id, layer);
      },
    };
  }

  /** Returns the channel that upstream writes to: `channel`, or an exchange that leads to it. */
  #exchanged(at: number, input: number, channel: Channel<unknown>): Channel<unknown> {
    const number = this.#wiring.edge(at, input);
    const edge = this.#wiring.edges[number];
    if (!edge) return channel;
    const { exchange = this.#loopback() } = this.#options;
    const { id } = this.#graph[at] as GraphNode;
    const context = { ...this.#checkpointContextOf(gateId(id, input)) };
    // A single subtask normally has no gates, so older layers can still hold the gate state of an
    // earlier parallel run. Ignore it if its number of subtasks differs from the operator's.
    const subtasks = this.#checkpointContextOf(id).restored.at(-1)?.own.length;
    if (context.restored.at(-1)?.own.length !== subtasks) context.restored = [];
    this.gates[number] = new ExchangeGate(context, edge, channel, (writer) =>
      exchange.onForwarded(number, writer),
    );
    const output = this.#output(number, edge, exchange);
    this.outputs[number] = output;
    return output;
  }

  /** Connects the exchanges of a single subtask to its own gates. */
  #loopback(): ExchangeOptions {
    return {
      batchRecords: 512,
      credits: 2,
      send: (edge, _, batch) => {
        this.gates[edge]?.receive(0, batch);
        this.#hooks.wake();
      },
      onForwarded: (edge) => this.outputs[edge]?.credit(0, 1),
    };
  }

  #output(
    number: number,
    { from, exchange }: ExchangeEdge,
    options: ExchangeOptions,
  ): ExchangeOutput {
    const { subtask = 0, subtasks = 1, keyGroups, codec } = this.#options;
    const { batchRecords, credits, send } = options;
    this.ends++;
    return new ExchangeOutput({
      exchange,
      subtask,
      subtasks,
      keyGroups,
      codec,
      batchRecords,
      credits,
      backpressure: this.#wiring.backpressureAfter(from),
      onBarrier: this.#hooks.onBarrier,
      send: (target, batch) => send(number, target, batch),
    });
  }
}

/** September 2001. An earlier clock is virtual or unset, so it says nothing about timestamps. */
const MIN_REAL_TIME_MS = 1e12;
/** Default number of buffered records at which a sink applies backpressure. */
const SINK_RECORDS = 8192;

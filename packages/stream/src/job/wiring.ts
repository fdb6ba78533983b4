import type { Graph, GraphInput } from "../graph/graph.ts";
import type { Exchange } from "../core/exchange/exchange-output.ts";
import { Backpressure, Flow } from "../core/channels/flow.ts";
import type { TimeSlice } from "../core/channels/time-slice.ts";

/** An edge that routes records between subtasks. */
export interface ExchangeEdge {
  readonly from: number;
  readonly to: number;
  readonly input: number;
  readonly exchange: Exchange;
  /** The backpressure state of the reader's gate. */
  readonly gate: Flow;
}

/** Tracks which nodes are upstream of which within one subtask, to route backpressure. */
export class Wiring {
  /** The exchange edges in the order of their readers, which is the same in all subtasks. */
  readonly edges: readonly ExchangeEdge[];
  /** The backpressure state of each node. */
  readonly flows: readonly Flow[];
  readonly #upstream: readonly Set<Flow>[];
  readonly #graph: Graph;

  constructor(graph: Graph, hasExchanges: boolean, slice: TimeSlice) {
    this.#graph = graph;
    this.flows = graph.map(() => new Flow(slice));
    this.#upstream = graph.map(() => new Set<Flow>());
    const edges: ExchangeEdge[] = [];
    this.edges = edges;
    graph.forEach(({ inputs }, to) => {
      inputs.forEach(({ from, exchange }, input) => {
        if (exchange && hasExchanges)
          edges.push({ from, to, input, exchange, gate: new Flow(slice) });
        for (const flow of this.#upstreamOfInput(to, input)) this.#upstream[to]?.add(flow);
      });
    });
  }

  edge(to: number, input: number): number {
    return this.edges.findIndex((edge) => edge.to === to && edge.input === input);
  }

  /** Returns a switch that blocks all inputs of a node. */
  backpressureOn(at: number): Backpressure {
    return new Backpressure(this.#upstream[at] as ReadonlySet<Flow>);
  }

  /** Returns a switch that blocks one input of a node. */
  backpressureOnInput(at: number, input: number): Backpressure {
    return new Backpressure(this.#upstreamOfInput(at, input));
  }

  /** Returns a switch that blocks a node and all its inputs. */
  backpressureAfter(at: number): Backpressure {
    return new Backpressure([...(this.#upstream[at] ?? []), this.flows[at] as Flow]);
  }

  #upstreamOfInput(at: number, input: number): readonly Flow[] {
    const edge = this.edges[this.edge(at, input)];
    if (edge) return [edge.gate];
    const { inputs } = this.#graph[at] as Graph[number];
    const { from } = inputs[input] as GraphInput;
    return [...(this.#upstream[from] ?? []), this.flows[from] as Flow];
  }
}

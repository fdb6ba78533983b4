import type { ExploredAlgorithm, Proof, Setup } from "./explored-algorithm.ts";
import { ExploredCluster } from "./explored-cluster.ts";
import type { LocalAction } from "./explored-node.ts";
import { type Event, NodeGraph, type NodeState, type Transition } from "./node-graph.ts";
import type { Schedule } from "./schedule.ts";
import { StateSet } from "./state-set.ts";

/** The limits within which every schedule is run. */
export interface Bounds {
  readonly nodes: number;
  readonly terms: number;
  /** Election timeouts of any node. Replacing a leader takes those of a majority. */
  readonly timeouts: number;
  readonly commands: number;
  readonly restarts: number;
  readonly duplicates: number;
  /**
   * If absent, messages and completed writes come in every order, and any of them may never come.
   *
   * Otherwise they come in the order in which they were issued, except for this many deviations.
   * One deviation delays or duplicates a message or delays a write, until any later moment at which
   * the cluster is idle, or forever. One also lets a timeout, a command, a restart or something
   * delayed happen while the cluster is busy. Source: Emmi, Qadeer and Rakamarić, "Delay-Bounded
   * Scheduling", POPL 2011.
   */
  readonly deviations?: number;
}

export interface Enumeration {
  /** Distinct states of the cluster that were visited. */
  readonly states: number;
  /** Distinct states of single nodes. */
  readonly nodeStates: number;
  /** The first schedule that violates a condition. The enumeration stops there. */
  readonly failed: Schedule | undefined;
}

/** The position of each remaining allowance in `ClusterState.left`. */
const TIMEOUTS = 0;
const COMMANDS = 1;
const RESTARTS = 2;
const DUPLICATES = 3;
const DEVIATIONS = 4;

interface ClusterState {
  readonly nodes: readonly NodeState[];
  /** Events that come next, in order. */
  readonly queue: readonly Event[];
  /** Events that may come at any time, sorted by ID. */
  readonly delayed: readonly Event[];
  readonly left: readonly number[];
  /** The sum of the hashes of all facts so far, which identifies the state of the proof. */
  readonly facts: readonly [number, number];
}

/**
 * Runs every schedule within `bounds`, depth first, and checks the proof after each step.
 *
 * @throws {Error} if there are more than `maxStates` states.
 */
export function enumerate(
  algorithm: ExploredAlgorithm,
  bounds: Bounds,
  maxStates: number = Infinity,
): Enumeration {
  return new Enumerator(algorithm, bounds, maxStates).run();
}

class Enumerator {
  readonly #algorithm: ExploredAlgorithm;
  readonly #bounds: Bounds;
  readonly #maxStates: number;
  readonly #setup: Setup;
  readonly #graph: NodeGraph;
  /** The local events of each node. */
  readonly #local: Record<"writes" | "times-out" | "proposes" | "restarts", Event>[];
  readonly #visited = new StateSet();
  /** The pairs of a proof's state and new facts that were checked. */
  readonly #checked = new StateSet();
  /** The events that lead to the current state, and their transitions. */
  readonly #events: Event[] = [];
  readonly #transitions: Transition[] = [];
  #proof: { readonly proof: Proof<unknown>; readonly facts: ClusterState["facts"] } | undefined;

  constructor(algorithm: ExploredAlgorithm, bounds: Bounds, maxStates: number) {
    const { nodes } = bounds;
    this.#algorithm = algorithm;
    this.#bounds = bounds;
    this.#maxStates = maxStates;
    this.#setup = { nodes, voters: nodes, batchEntries: 2, durableMachines: true };
    this.#graph = new NodeGraph(algorithm, this.#setup);
    this.#local = this.#graph.names.map((_, node) => {
      const event = (action: LocalAction): Event => this.#graph.event(node, { action });
      return {
        writes: event("writes"),
        "times-out": event("times-out"),
        proposes: event("proposes"),
        restarts: event("restarts"),
      };
    });
  }

  run(): Enumeration {
    const { timeouts, commands, restarts, duplicates, deviations = 0 } = this.#bounds;
    const left = [timeouts, commands, restarts, duplicates, deviations];
    let failed: Schedule | undefined;
    try {
      const nodes = this.#graph.initialStates();
      this.#visit({ nodes, queue: [], delayed: [], left, facts: [0, 0] });
    } catch (error) {
      if (this.#visited.size > this.#maxStates) throw error;
      failed = this.#schedule(); // Replaying it throws the error again.
    }
    return { states: this.#visited.size, nodeStates: this.#graph.size, failed };
  }

  #visit(state: ClusterState): void {
    const { nodes, queue, delayed, left, facts } = state;
    if (!this.#visited.add(idsOf(nodes), idsOf(queue), idsOf(delayed), left, facts)) return;
    if (this.#visited.size > this.#maxStates)
      throw new Error(`over ${this.#maxStates} states: do equal states have equal fingerprints?`);
    const [next, ...rest] = queue;
    if (!next) return this.#branch(state);
    this.#step({ nodes, queue: rest, delayed, left, facts }, next);
    const deviated = spend(state, DEVIATIONS);
    if (!deviated) return;
    const postponed = { ...deviated, queue: rest, delayed: sorted([...delayed, next]) };
    this.#visit(postponed);
    this.#duplicate(postponed, next);
    this.#branch(deviated);
  }

  /** Tries each delayed event, timeout, command and restart. */
  #branch(state: ClusterState): void {
    const { nodes, queue, delayed, left, facts } = state;
    for (let at = 0; at < delayed.length; at++) {
      const event = delayed[at]!;
      if (event === delayed[at - 1] || this.#isIgnored(state, event)) continue;
      this.#step({ nodes, queue, delayed: delayed.toSpliced(at, 1), left, facts }, event);
      this.#duplicate(state, event);
    }
    for (const [at, local] of this.#local.entries()) {
      this.#step(spend(state, TIMEOUTS), local["times-out"]);
      if (nodes[at]!.isLeader) this.#step(spend(state, COMMANDS), local.proposes);
      const restarted = spend(state, RESTARTS);
      if (!restarted) continue;
      const survives = (event: Event): boolean => event !== local.writes;
      const remaining = { queue: queue.filter(survives), delayed: delayed.filter(survives) };
      this.#step({ ...restarted, ...remaining }, local.restarts);
    }
  }

  /** Delivering a message that changes nothing equals losing it, which needs no step of its own. */
  #isIgnored({ nodes }: ClusterState, event: Event): boolean {
    const node = nodes[event.node]!;
    this.#events.push(event);
    const { next, sent, facts } = this.#graph.transition(node, event);
    this.#events.pop();
    return next === node && sent.length === 0 && facts.length === 0;
  }

  /** Delivers a message that also remains in `state.delayed`. */
  #duplicate(state: ClusterState, event: Event): void {
    if (event.input.action === "receives") this.#step(spend(state, DUPLICATES), event);
  }

  #step(state: ClusterState | undefined, event: Event): void {
    if (!state) return;
    this.#events.push(event);
    const before = state.nodes[event.node]!;
    const transition = this.#graph.transition(before, event);
    if (transition.next.term <= this.#bounds.terms) {
      this.#transitions.push(transition);
      this.#visit(this.#after(state, event, transition));
      this.#transitions.pop();
    }
    this.#events.pop();
  }

  #after(state: ClusterState, { node, input }: Event, transition: Transition): ClusterState {
    const { next, sent } = transition;
    const pendingWrites = input.action === "restarts" ? 0 : state.nodes[node]!.pendingWrites;
    const stillPending = input.action === "writes" ? pendingWrites - 1 : pendingWrites;
    const issued = [...sent];
    for (let at = stillPending; at < next.pendingWrites; at++)
      issued.push(this.#local[node]!.writes);
    const isOrdered = this.#bounds.deviations !== undefined;
    return {
      nodes: state.nodes.with(node, next),
      queue: isOrdered ? state.queue.concat(issued) : state.queue,
      delayed:
        isOrdered || issued.length === 0 ? state.delayed : sorted(issued.concat(state.delayed)),
      left: state.left,
      facts: this.#check(state.facts, transition),
    };
  }

  /** Adds the last transition's facts to a proof that has the earlier ones, unless that was done. */
  #check(earlier: ClusterState["facts"], last: Transition): ClusterState["facts"] {
    if (last.facts.length === 0) return earlier;
    const [high, low] = last.factsHash;
    const facts = [(earlier[0] + high) | 0, (earlier[1] + low) | 0] as const;
    if (!this.#checked.add(earlier, last.factsHash)) return facts;
    const reusable = this.#proof?.facts === earlier ? this.#proof.proof : undefined;
    const proof = reusable ?? this.#algorithm.createProof(this.#setup);
    for (const transition of reusable ? [last] : this.#transitions) {
      for (const fact of transition.facts) proof.add(fact);
    }
    this.#proof = { proof, facts };
    return facts;
  }

  /** Translates the current events into steps, by running all but the last on a cluster. */
  #schedule(): Schedule {
    const cluster = new ExploredCluster(this.#algorithm, this.#setup);
    const deliveries = new Map<Event, string>();
    const stepOf = (event: Event): string =>
      deliveries.get(event) ?? `${this.#graph.names[event.node]} ${event.input.action}`;
    for (const event of this.#events.slice(0, -1)) {
      for (const sent of cluster.run(stepOf(event))) {
        deliveries.set(this.#graph.arrivalOf(sent), sent.step);
      }
    }
    return { setup: this.#setup, steps: [...cluster.steps, ...this.#events.slice(-1).map(stepOf)] };
  }
}

/** Returns the state with one less of an allowance, or undefined if none is left. */
function spend(state: ClusterState, allowance: number): ClusterState | undefined {
  const { nodes, queue, delayed, left, facts } = state;
  if (left[allowance] === 0) return undefined;
  return { nodes, queue, delayed, left: left.with(allowance, left[allowance]! - 1), facts };
}

function sorted(events: Event[]): Event[] {
  return events.sort((a, b) => a.id - b.id);
}

function idsOf(items: readonly { readonly id: number }[]): number[] {
  return items.map(({ id }) => id);
}

import { type ExploredAlgorithm, nodeNames, type Setup } from "./explored-algorithm.ts";
import { type Envelope, ExploredNode, type Input } from "./explored-node.ts";
import { fingerprint } from "./fingerprint.ts";

/** An input for one node. Equal inputs are one object. */
export interface Event {
  readonly id: number;
  /** The position of the node. */
  readonly node: number;
  readonly input: Input;
}

/** One state of one node. */
export interface NodeState {
  readonly id: number;
  readonly isLeader: boolean;
  readonly term: number;
  readonly pendingWrites: number;
  /** The inputs that first led to this state. */
  readonly inputs: readonly Input[];
  readonly transitions: Map<Event, Transition>;
}

/** The effects of an event on a node in a given state. */
export interface Transition {
  readonly next: NodeState;
  readonly sent: readonly Event[];
  readonly facts: readonly unknown[];
  /** The sum of the facts' hashes in two words, which does not depend on their order. */
  readonly factsHash: readonly [number, number];
}

/**
 * Computes the transitions of single nodes with the real code, each only once. A cluster has far
 * more states than its nodes, so most steps of an enumeration are lookups here. A core cannot be
 * copied, and is brought into a state by replaying its inputs.
 */
export class NodeGraph {
  readonly names: readonly string[];
  readonly #algorithm: ExploredAlgorithm;
  readonly #setup: Setup;
  readonly #events = new Map<string, Event>();
  readonly #states = new Map<string, NodeState>();
  /** The last node that ran under each name, which often is in the next state that is needed. */
  readonly #running: { readonly node: ExploredNode; readonly state: NodeState }[] = [];

  constructor(algorithm: ExploredAlgorithm, setup: Setup) {
    this.#algorithm = algorithm;
    this.#setup = setup;
    this.names = nodeNames(setup.nodes);
  }

  /** Number of distinct node states so far. */
  get size(): number {
    return this.#states.size;
  }

  initialStates(): NodeState[] {
    return this.names.map((_, at) => this.#stateOf(this.#start(at, []), []));
  }

  event(node: number, input: Input): Event {
    const key = fingerprint([node, input]);
    if (!this.#events.has(key)) this.#events.set(key, { id: this.#events.size, node, input });
    return this.#events.get(key)!;
  }

  arrivalOf({ from, to, message }: Envelope): Event {
    return this.event(this.names.indexOf(to), { action: "receives", from, message });
  }

  /** Throws if the node does. */
  transition(state: NodeState, event: Event): Transition {
    const known = state.transitions.get(event);
    if (known) return known;
    const running = this.#running[event.node];
    const node = running?.state === state ? running.node : this.#start(event.node, state.inputs);
    const { sent, facts } = node.step(event.input);
    const next = this.#stateOf(node, [...state.inputs, event.input]);
    this.#running[event.node] = { node, state: next };
    const transition = {
      next,
      sent: sent.map((envelope) => this.arrivalOf(envelope)),
      facts,
      factsHash: hashOf(facts),
    };
    state.transitions.set(event, transition);
    return transition;
  }

  #start(at: number, inputs: readonly Input[]): ExploredNode {
    const node = new ExploredNode(this.#algorithm, this.#setup, this.names[at]!);
    for (const input of inputs) node.step(input);
    return node;
  }

  #stateOf(node: ExploredNode, inputs: readonly Input[]): NodeState {
    const key = fingerprint(node);
    const known = this.#states.get(key);
    if (known) return known;
    const { isLeader, term, pendingWrites } = node;
    const id = this.#states.size;
    const state = { id, isLeader, term, pendingWrites, inputs, transitions: new Map() };
    this.#states.set(key, state);
    return state;
  }
}

function hashOf(facts: readonly unknown[]): [number, number] {
  const sum: [number, number] = [0, 0];
  for (const fact of facts) {
    const hash = Buffer.from(fingerprint(fact), "base64");
    sum[0] = (sum[0] + hash.readInt32LE(0)) | 0;
    sum[1] = (sum[1] + hash.readInt32LE(4)) | 0;
  }
  return sum;
}

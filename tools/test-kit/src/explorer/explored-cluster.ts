import { type ExploredAlgorithm, nodeNames, type Proof, type Setup } from "./explored-algorithm.ts";
import { type Envelope, ExploredNode, type Input, type LocalAction } from "./explored-node.ts";

/** A message that was sent. It can be delivered at any later time, any number of times. */
export interface Sent extends Envelope {
  /** The term that it reveals to its receiver. */
  readonly term: number;
  /** The step that delivers it. */
  readonly step: string;
}

/**
 * Runs steps on a cluster, and checks the algorithm's proof after each. A step is a line of text:
 *
 * - `n1 times-out`, or another `LocalAction`.
 * - `n1 reconfigures n1,n2`, with the new voters.
 * - `n2 receives n1 accept/3 2`: the second `accept` of term 3 that n1 has sent to n2. If there are
 *   fewer, the last one arrives, so that a schedule remains meaningful when steps are removed.
 */
export class ExploredCluster {
  readonly nodes: ReadonlyMap<string, ExploredNode>;
  /** The steps so far, including one that has failed. */
  readonly steps: string[] = [];
  readonly #algorithm: ExploredAlgorithm;
  readonly #proof: Proof<unknown>;
  /** All messages, by the step that delivers them without its last word. */
  readonly #sent = new Map<string, Sent[]>();

  constructor(algorithm: ExploredAlgorithm, setup: Setup) {
    this.#algorithm = algorithm;
    this.#proof = algorithm.createProof(setup);
    this.nodes = new Map(
      nodeNames(setup.nodes).map((id) => [id, new ExploredNode(algorithm, setup, id)]),
    );
  }

  /** Runs a step, and returns the messages that it sends. Throws if a check fails. */
  run(step: string): Sent[] {
    const [id, action, ...words] = step.split(" ") as [string, string, ...string[]];
    const input = this.#inputOf(action, words, step);
    if (!input) return [];
    this.steps.push(step);
    const { sent, facts } = this.nodes.get(id)!.step(input);
    for (const fact of facts) this.#proof.add(fact);
    return sent.map((envelope) => this.#record(envelope));
  }

  #inputOf(action: string, words: readonly string[], step: string): Input | undefined {
    if (action === "reconfigures") return { action, voters: words[0]!.split(",") };
    if (action !== "receives") return { action: action as LocalAction };
    const similar = this.#sent.get(step.slice(0, step.lastIndexOf(" ")));
    const sent = similar?.[Number(words[2]) - 1] ?? similar?.at(-1);
    return sent && { action, from: sent.from, message: sent.message };
  }

  #record({ from, to, message }: Envelope): Sent {
    const term = message.type === "snapshot" ? 0 : this.#algorithm.termOf(message);
    const key = `${to} receives ${from} ${message.type}${term > 0 ? `/${term}` : ""}`;
    const similar = this.#sent.get(key) ?? [];
    const sent = { from, to, message, term, step: `${key} ${similar.length + 1}` };
    if (similar.push(sent) === 1) this.#sent.set(key, similar);
    return sent;
  }
}

import type { Random } from "@quorate/runtime";
import { ClusterHistory } from "./conditions/cluster-history.ts";
import { NodeConditions } from "./conditions/node-conditions.ts";
import { auditStorage } from "./storage/audit-storage.ts";
import { type ExploredAlgorithm, nodeNames, type Proof, type Setup } from "./explored-algorithm.ts";
import {
  type Envelope,
  ExploredNode,
  type Input,
  type LocalAction,
  type Output,
} from "./explored-node.ts";

/** A message that was sent. It can be delivered at any later time, any number of times. */
export interface Sent extends Envelope {
  /** The term that it reveals to its receiver. */
  readonly term: number;
  /** The step that delivers it. */
  readonly step: string;
}

/**
 * Runs steps on a cluster, and checks all conditions after each. A step is a line of text:
 *
 * - `n1 times-out`, or another `LocalAction`.
 * - `n1 reconfigures n1,n2`, with the new voters and optionally `force`, or `n1 adds-learner n4`.
 * - `n1 transfers n2`, or `n1 compacts 2` with the number of entries to retain.
 * - `n2 receives n1 accept/3 2`: the second `accept` of term 3 that n1 has sent to n2. If there are
 *   fewer, the last one arrives, so that a schedule remains meaningful when steps are removed.
 */
export class ExploredCluster {
  readonly nodes = new Map<string, ExploredNode>();
  readonly history: ClusterHistory;
  /** The steps so far, including one that has failed. */
  readonly steps: string[] = [];
  readonly #algorithm: ExploredAlgorithm;
  readonly #randomOf: ((id: string) => Random) | undefined;
  #proof: Proof<unknown> | undefined;
  #wipes = 0;
  /** All messages, by the step that delivers them without its last word. */
  readonly #sent = new Map<string, Sent[]>();

  constructor(algorithm: ExploredAlgorithm, setup: Setup, randomOf?: (id: string) => Random) {
    this.#algorithm = algorithm;
    this.#randomOf = randomOf;
    this.#proof = algorithm.createProof(setup);
    this.history = new ClusterHistory(algorithm, setup);
    for (const id of nodeNames(setup.nodes)) this.#create(id);
  }

  /** Runs a step, and returns the messages that it sends. Throws if a check fails. */
  run(step: string): Sent[] {
    const [id, action, ...words] = step.split(" ") as [string, string, ...string[]];
    const input = this.#inputOf(action, words, step);
    if (!input) return [];
    this.steps.push(step);
    return this.step(id, input).sent.map((envelope) => this.#record(envelope));
  }

  /** Passes an input to a node, without recording it as a step. Throws if a check fails. */
  step(id: string, input: Input): Output {
    const output = this.nodes.get(id)!.step(input);
    for (const fact of output.facts) this.#proof?.add(fact);
    return output;
  }

  /** Checks the real storage against everything that has happened to a node's disk. */
  async audit(id: string): Promise<void> {
    const { setup, cover } = this.history;
    const { diskEvents } = this.nodes.get(id)!.conditions!;
    cover(
      "recoveries of the real storage",
      await auditStorage(id, () => this.#algorithm.createDisk(id, setup), diskEvents),
    );
  }

  /** Replaces a node with one that has an empty disk. */
  wipe(id: string): void {
    this.#wipes++;
    this.#create(id);
  }

  stopChecking(): void {
    this.#proof = undefined;
    for (const node of this.nodes.values()) node.conditions = undefined;
  }

  #create(id: string): void {
    const node = new ExploredNode(
      this.#algorithm,
      this.history.setup,
      id,
      this.#randomOf,
      this.#wipes,
    );
    if (this.#proof) node.conditions = new NodeConditions(this.history, node);
    this.nodes.set(id, node);
  }

  #inputOf(action: string, words: readonly string[], step: string): Input | undefined {
    const [word = ""] = words;
    const force = words[1] === "force";
    if (action === "reconfigures") return { action, change: { voters: word.split(",") }, force };
    if (action === "adds-learner")
      return { action: "reconfigures", change: { addLearner: word }, force };
    if (action === "transfers") return { action, to: word };
    if (action === "compacts") return { action, keepEntries: Number(word) };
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

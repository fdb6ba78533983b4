import type { PaxosError, RegisterNode, RegisterOutcome, Versioned } from "@quorate/paxos/register";
import type { WaitOptions } from "@quorate/replication";
import { type Clock, systemClock, type Timer } from "@quorate/runtime";
import type { Transport } from "@quorate/transport";
import { ClusterError } from "../cluster-error.ts";
import type { Admission } from "./node-votes.ts";

/**
 * The name of the register that keeps the configuration, and of its folder in a node's.
 *
 * @internal
 */
export const CONFIG = "config";
const KEY = "config";
const PROTOCOL = "quorate/cluster/config";
/** So old is what a process knows of the configuration, at most, while a quorum can be reached. */
const LOOK_EVERY_MS = 1_000;
/** A node looks for what it reports, and reads afresh for whoever asks it. */
const NODE_LOOKS_EVERY_MS = 3_000;
/** Above what the register allows an operation, so that its own answer comes first. */
const REQUEST_TIMEOUT_MS = 6_000;

/** What a cluster's configuration is, as JSON, and how it changes. */
export interface ConfigRules<C> {
  /** To begin with, where there is none yet. */
  readonly founded: C;
  /**
   * The configuration after somebody sets a value; the same object when that changes nothing.
   *
   * @throws {ClusterError} `invalid-option`: there is no such setting, or it cannot have this value.
   */
  readonly set: (config: C, name: string, value: string) => C;
  /** The configuration once the cluster has these members; the same object when it names none. */
  readonly withMembers: (config: C, members: readonly string[]) => C;
}

/** Any name may be set to any text. */
export const freeSettings: ConfigRules<Readonly<Record<string, string>>> = {
  founded: {},
  set: (config, name, value) => (config[name] === value ? config : { ...config, [name]: value }),
  withMembers: (config) => config,
};

type ConfigRequest =
  | { readonly kind: "get" }
  | { readonly kind: "set"; readonly name: string; readonly value: string }
  | { readonly kind: "replace"; readonly config: unknown };

type ConfigAnswer<C> =
  | { readonly kind: "config"; readonly config: C }
  /** The request asks for what cannot be. */
  | { readonly kind: "refused"; readonly reason: string }
  /** No quorum of the register answered: nothing was changed, or, if `isUnknown`, perhaps. */
  | { readonly kind: "unavailable"; readonly reason: string; readonly isUnknown: boolean };

/**
 * A node's part in the configuration: an acceptor of a Paxos register, who reads and changes it for others. The
 * register needs no leader, so settings can be changed while shards have none.
 *
 * @internal
 */
export class ConfigNode<C = unknown> {
  readonly #register: RegisterNode;
  readonly #rules: ConfigRules<C>;
  readonly #clock: Clock;
  #seen: C | undefined;
  #timer: Timer | undefined;
  #isStopped = false;

  constructor(
    register: RegisterNode,
    rules: ConfigRules<C>,
    { transport, clock = systemClock }: { readonly transport: Transport; readonly clock?: Clock },
  ) {
    this.#register = register;
    this.#rules = rules;
    this.#clock = clock;
    transport.onRequest(PROTOCOL, async (_from, request) =>
      encode(await this.#answer(decode(request) as ConfigRequest)),
    );
  }

  /** As this node last saw it; undefined before it was read once. */
  get seen(): C | undefined {
    return this.#seen;
  }

  /** Whether this node accepts: not once it has lost its data. */
  get votes(): boolean {
    return this.#register.status().votes;
  }

  /** Has all members accept again, also one that had lost its data. */
  admitAll(timeoutMs: number): Promise<Admission> {
    return this.changeMembers(this.#register.status().members, { timeoutMs });
  }

  /** Has these nodes accept, and no others; then the configuration names them. */
  async changeMembers(members: readonly string[], options: WaitOptions): Promise<Admission> {
    const outcome = await this.#register.changeMembers(members, options);
    if (outcome.kind !== "committed") return { votes: false, reason: outcome.reason };
    const named = await this.#change((config) => this.#rules.withMembers(config, members));
    return named.kind === "config" ? { votes: true } : { votes: false, reason: named.reason };
  }

  async start(): Promise<void> {
    await this.#register.start();
    void this.#look();
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#timer?.cancel();
    await this.#register.stop();
  }

  onFailure(listener: (error: PaxosError) => void): () => void {
    return this.#register.onFailure(listener);
  }

  /** Reads it again and again; the first node that finds none founds it. */
  async #look(): Promise<void> {
    await this.#get();
    if (this.#isStopped) return;
    this.#timer = this.#clock.setTimer(NODE_LOOKS_EVERY_MS, () => void this.#look());
  }

  async #answer(request: ConfigRequest): Promise<ConfigAnswer<C>> {
    if (request.kind === "get") return this.#get();
    if (request.kind === "replace") {
      const { members } = this.#register.status();
      return this.#change(() => this.#rules.withMembers(request.config as C, members));
    }
    const { name, value } = request;
    try {
      return await this.#change((config) => this.#rules.set(config, name, value));
    } catch (error) {
      if (!(error instanceof ClusterError)) throw error;
      return { kind: "refused", reason: error.message };
    }
  }

  /** `change` returns the same object to leave it as it is. */
  async #change(change: (config: C) => C): Promise<ConfigAnswer<C>> {
    return this.#take(
      await this.#register.update(KEY, (current) => {
        const before = current ? (decode(current) as C) : this.#rules.founded;
        const after = change(before);
        return after === before && current ? current : encode(after);
      }),
    );
  }

  async #get(): Promise<ConfigAnswer<C>> {
    const found = await this.#register.get(KEY);
    if (found.kind !== "committed" || found.result) return this.#take(found);
    return this.#take(
      await this.#register.update(KEY, (current) => current ?? encode(this.#rules.founded)),
    );
  }

  #take(outcome: RegisterOutcome<Versioned | undefined>): ConfigAnswer<C> {
    if (outcome.kind !== "committed" || !outcome.result) {
      const reason = outcome.kind === "committed" ? "it holds nothing" : outcome.reason;
      return { kind: "unavailable", reason, isUnknown: outcome.kind === "unknown" };
    }
    const config = decode(outcome.result.value) as C;
    this.#seen = config;
    return { kind: "config", config };
  }
}

/** The configuration, from outside the nodes: any of them can be asked. */
export class ConfigClient<C = unknown> {
  readonly #transport: Transport;
  readonly #nodes: () => readonly string[];

  /** `nodes`: those that there are at the moment. */
  constructor(transport: Transport, nodes: () => readonly string[]) {
    this.#transport = transport;
    this.#nodes = nodes;
  }

  /** @throws {ClusterError} `not-ready`: no node could read it. */
  get(): Promise<C> {
    return this.#ask({ kind: "get" });
  }

  /**
   * Sets it again where that was done already, so it may be repeated.
   *
   * @throws {ClusterError} `invalid-option`, `not-ready`: it is not changed, or perhaps it is.
   */
  set(name: string, value: string): Promise<C> {
    return this.#ask({ kind: "set", name, value });
  }

  /**
   * Replaces all settings with those of a backup. The nodes that they name become this cluster's.
   *
   * @throws {ClusterError} `not-ready`: the change may or may not have been applied.
   * @internal
   */
  replace(config: C): Promise<C> {
    return this.#ask({ kind: "replace", config });
  }

  async #ask(request: ConfigRequest): Promise<C> {
    let trouble = "there is no node";
    for (const node of this.#nodes()) {
      const answer = await this.#askNode(node, request);
      if (answer.kind === "config") return answer.config;
      if (answer.kind === "refused") throw new ClusterError("invalid-option", answer.reason);
      trouble = `${node}: ${answer.reason}`;
    }
    const message = `the configuration cannot be reached (${trouble}); a change may still happen`;
    throw new ClusterError("not-ready", message);
  }

  async #askNode(node: string, request: ConfigRequest): Promise<ConfigAnswer<C>> {
    try {
      const options = { timeoutMs: REQUEST_TIMEOUT_MS };
      const answer = await this.#transport.request(node, PROTOCOL, encode(request), options);
      return decode(answer) as ConfigAnswer<C>;
    } catch (error) {
      return { kind: "unavailable", reason: (error as Error).message, isUnknown: true };
    }
  }
}

/** The configuration as this process last saw it; it keeps what it has while nobody answers. */
export class WatchedConfig<C = unknown> {
  readonly #client: Pick<ConfigClient<C>, "get">;
  readonly #clock: Clock;
  #seen: C | undefined;
  #timer: Timer | undefined;
  #isStopped = false;

  constructor(client: Pick<ConfigClient<C>, "get">, clock: Clock = systemClock) {
    this.#client = client;
    this.#clock = clock;
  }

  /** Undefined before it was read once. */
  get seen(): C | undefined {
    return this.#seen;
  }

  /** Resolves when it was read once, or could not be. */
  async start(): Promise<void> {
    const before = this.#seen;
    // Nobody who could be asked is no reason to forget what is known.
    const read = await this.#client.get().catch(() => before);
    // What was taken meanwhile may be newer.
    if (this.#seen === before) this.#seen = read;
    if (this.#isStopped) return;
    this.#timer = this.#clock.setTimer(LOOK_EVERY_MS, () => void this.start());
  }

  /** What this process has just set counts here at once. */
  take(config: C): void {
    this.#seen = config;
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#timer?.cancel();
  }
}

function encode(message: unknown): Uint8Array {
  return new TextEncoder().encode(JSON.stringify(message));
}

function decode(bytes: Uint8Array): unknown {
  return JSON.parse(new TextDecoder().decode(bytes));
}

import type { PaxosError, RegisterNode, RegisterOutcome, Versioned } from "@quorate/paxos/register";
import type { WaitOptions } from "@quorate/replication";
import { type Clock, systemClock, type Timer } from "@quorate/runtime";
import type { Transport } from "@quorate/transport";
import { ClusterError } from "../cluster-error.ts";
import type { Admission } from "./admission.ts";

/** The name of the configuration register and of its subdirectory. */
export const CONFIG = "config";
const KEY = "config";
const PROTOCOL = "quorate/cluster/config";
/** The maximum age of a watched configuration while a quorum is reachable. */
const WATCH_INTERVAL_MS = 1_000;
/** A node polls only for its status report. It reads the register again for every request. */
const NODE_POLL_INTERVAL_MS = 3_000;
/** Exceeds the register's own timeout, so that its more specific error arrives first. */
const REQUEST_TIMEOUT_MS = 6_000;

/** Defines the initial value of a cluster's JSON configuration and its allowed changes. */
export interface ConfigRules<C> {
  /** The initial configuration of a new cluster. */
  readonly founded: C;
  /**
   * Returns the configuration with one setting changed, or the same object if nothing changes.
   *
   * @throws {ClusterError} `invalid-option` if the setting is unknown or the value is invalid.
   */
  readonly set: (config: C, name: string, value: string) => C;
  /**
   * Returns the configuration after a membership change, or the same object if it is unaffected.
   */
  readonly withMembers: (config: C, members: readonly string[]) => C;
}

/** The default rules: any name can be set to any string. */
export const freeSettings: ConfigRules<Readonly<Record<string, string>>> = {
  founded: {},
  set: (config, name, value) => (config[name] === value ? config : { ...config, [name]: value }),
  withMembers: (config) => config,
};

type ConfigRequest =
  | { readonly kind: "get" }
  | { readonly kind: "set"; readonly name: string; readonly value: string }
  | { readonly kind: "replace"; readonly config: unknown };

type ConfigResponse<C> =
  | { readonly kind: "config"; readonly config: C }
  /** The request is invalid. */
  | { readonly kind: "refused"; readonly reason: string }
  /** No quorum responded. The change was not applied, unless `isUnknown`, when it may have been. */
  | { readonly kind: "unavailable"; readonly reason: string; readonly isUnknown: boolean };

/**
 * A node's replica of the configuration: an acceptor of a Paxos register that also serves reads and
 * changes. The register has no leader, so settings can change while shards have none.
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
      encode(await this.#handle(decode(request) as ConfigRequest)),
    );
  }

  /** The configuration as this node last read it. Undefined before the first read. */
  get seen(): C | undefined {
    return this.#seen;
  }

  /** True if this node is a voting acceptor. False after it has lost its data. */
  get votes(): boolean {
    return this.#register.status().votes;
  }

  /** Makes exactly these nodes the acceptors, then records them in the configuration. */
  async changeMembers(members: readonly string[], options: WaitOptions): Promise<Admission> {
    const outcome = await this.#register.changeMembers(members, options);
    if (outcome.kind !== "committed") return { votes: false, reason: outcome.reason };
    const named = await this.#change((config) => this.#rules.withMembers(config, members));
    return named.kind === "config" ? { votes: true } : { votes: false, reason: named.reason };
  }

  async start(): Promise<void> {
    await this.#register.start();
    void this.#poll();
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#timer?.cancel();
    await this.#register.stop();
  }

  onFailure(listener: (error: PaxosError) => void): () => void {
    return this.#register.onFailure(listener);
  }

  /** Reads the configuration periodically. The first node that finds none initializes it. */
  async #poll(): Promise<void> {
    await this.#get();
    if (this.#isStopped) return;
    this.#timer = this.#clock.setTimer(NODE_POLL_INTERVAL_MS, () => void this.#poll());
  }

  async #handle(request: ConfigRequest): Promise<ConfigResponse<C>> {
    if (request.kind === "get") return this.#get();
    if (request.kind === "replace") {
      const { members } = this.#register.status();
      return this.#change(() => this.#rules.withMembers(request.config as C, members));
    }
    const { name, value } = request;
    if (request.kind !== "set") return { kind: "refused", reason: "unknown request kind" };
    try {
      return await this.#change((config) => this.#rules.set(config, name, value));
    } catch (error) {
      if (!(error instanceof ClusterError)) throw error;
      return { kind: "refused", reason: error.message };
    }
  }

  /** Applies `change`, which returns its argument to leave the configuration unchanged. */
  async #change(change: (config: C) => C): Promise<ConfigResponse<C>> {
    return this.#toResponse(
      await this.#register.update(KEY, (current) => {
        const before = current ? (decode(current) as C) : this.#rules.founded;
        const after = change(before);
        return after === before && current ? current : encode(after);
      }),
    );
  }

  async #get(): Promise<ConfigResponse<C>> {
    const found = await this.#register.get(KEY);
    if (found.kind !== "committed" || found.result) return this.#toResponse(found);
    return this.#toResponse(
      await this.#register.update(KEY, (current) => current ?? encode(this.#rules.founded)),
    );
  }

  #toResponse(outcome: RegisterOutcome<Versioned | undefined>): ConfigResponse<C> {
    if (outcome.kind !== "committed" || !outcome.result) {
      const reason = outcome.kind === "committed" ? "the register is empty" : outcome.reason;
      return { kind: "unavailable", reason, isUnknown: outcome.kind === "unknown" };
    }
    const config = decode(outcome.result.value) as C;
    this.#seen = config;
    return { kind: "config", config };
  }
}

/** A client that reads and changes the configuration through any reachable node. */
export class ConfigClient<C = unknown> {
  readonly #transport: Transport;
  readonly #nodes: () => readonly string[];

  /** @param nodes returns the names of the current nodes */
  constructor(transport: Transport, nodes: () => readonly string[]) {
    this.#transport = transport;
    this.#nodes = nodes;
  }

  /** Reads the configuration. @throws {ClusterError} `not-ready` if no node can read it. */
  get(): Promise<C> {
    return this.#request({ kind: "get" });
  }

  /**
   * Changes one setting and returns the new configuration. It is idempotent, so it is safe to
   * retry.
   *
   * @throws {ClusterError} `invalid-option`, or `not-ready` if the change may or may not have been
   *   applied.
   */
  set(name: string, value: string): Promise<C> {
    return this.#request({ kind: "set", name, value });
  }

  /**
   * Replaces all settings with those of a backup. The nodes that they name become this cluster's.
   *
   * @throws {ClusterError} `not-ready`: the change may or may not have been applied.
   * @internal
   */
  replace(config: C): Promise<C> {
    return this.#request({ kind: "replace", config });
  }

  async #request(request: ConfigRequest): Promise<C> {
    let lastFailure = "no nodes are known";
    for (const node of this.#nodes()) {
      const response = await this.#requestFrom(node, request);
      if (response.kind === "config") return response.config;
      if (response.kind === "refused") throw new ClusterError("invalid-option", response.reason);
      lastFailure = `${node}: ${response.reason}`;
    }
    const caveat = request.kind === "get" ? "" : "; the change may or may not have been applied";
    const message = `the configuration cannot be reached (${lastFailure})${caveat}`;
    throw new ClusterError("not-ready", message);
  }

  async #requestFrom(node: string, request: ConfigRequest): Promise<ConfigResponse<C>> {
    try {
      const options = { timeoutMs: REQUEST_TIMEOUT_MS };
      const response = await this.#transport.request(node, PROTOCOL, encode(request), options);
      return decode(response) as ConfigResponse<C>;
    } catch (error) {
      return { kind: "unavailable", reason: (error as Error).message, isUnknown: true };
    }
  }
}

/** Polls the configuration. The last value stays available while no node responds. */
export class WatchedConfig<C = unknown> implements AsyncDisposable {
  readonly #client: Pick<ConfigClient<C>, "get">;
  readonly #clock: Clock;
  #seen: C | undefined;
  #timer: Timer | undefined;
  #isStopped = false;

  constructor(client: Pick<ConfigClient<C>, "get">, clock: Clock = systemClock) {
    this.#client = client;
    this.#clock = clock;
  }

  /** The last value that was read. Undefined before the first successful read. */
  get current(): C | undefined {
    return this.#seen;
  }

  /** Starts polling. Resolves after the first attempt, even if that fails. */
  async start(): Promise<void> {
    const before = this.#seen;
    // A failed read leaves the previous value in place.
    const read = await this.#client.get().catch(() => before);
    // A value passed to `take` during the read may be newer.
    if (this.#seen === before) this.#seen = read;
    if (this.#isStopped) return;
    this.#timer = this.#clock.setTimer(WATCH_INTERVAL_MS, () => void this.start());
  }

  /** Records a value that this process has just set, without waiting for the next poll. */
  take(config: C): void {
    this.#seen = config;
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }
}

function encode(message: unknown): Uint8Array {
  return new TextEncoder().encode(JSON.stringify(message));
}

function decode(bytes: Uint8Array): unknown {
  return JSON.parse(new TextDecoder().decode(bytes));
}

import * as kv from "@quorate/kv";
import { pick, type Random } from "@quorate/runtime";
import type { History, KeyValueInput, KeyValueOutput } from "@quorate/simulation/checker";
import type { KeyRing } from "@quorate/test-kit/key-ring";
import { learn, perform } from "@quorate/test-kit/kv-operations";
import { createTcpTransport, type TcpAddress, type TcpTransport } from "@quorate/transport/tcp";
import { STORE } from "./node-process.ts";
import { pause } from "./pause.ts";

const TIMEOUT_MS = 2_000;
const ATTEMPT_TIMEOUT_MS = 500;
/** Prefix of the write-once keys. Each acknowledged one must exist in the final state. */
export const ONCE_PREFIX = "once/";

/** The write-once keys, grouped by the outcome that their client received. */
export interface InsertOutcomes {
  readonly acknowledged: Set<string>;
  readonly rejected: Set<string>;
  readonly unknown: Set<string>;
}

export interface ChaosClientOptions {
  readonly name: string;
  readonly clusterId: string;
  readonly addresses: Readonly<Record<string, TcpAddress>>;
  /** Node IDs. The client starts with the first one. */
  readonly nodes: readonly string[];
  /** Mean pause between two operations. */
  readonly pauseMs: number;
}

export interface ChaosClientDependencies {
  readonly random: Random;
  readonly keys: KeyRing;
  readonly history: History<KeyValueInput, KeyValueOutput>;
  readonly inserted: InsertOutcomes;
  /** Called when an operation starts. */
  readonly onOperation: () => void;
}

/** A client with its own connection that runs one operation at a time and records each. */
export class ChaosClient {
  readonly #name: string;
  readonly #pauseMs: number;
  readonly #dependencies: ChaosClientDependencies;
  readonly #transport: TcpTransport;
  readonly #kv: kv.KvClient;
  /** The last value that this client saw for each key, for its compare-and-sets. */
  readonly #seen = new Map<string, string | null>();
  #written = 0;
  #incarnation = 0;

  constructor(options: ChaosClientOptions, dependencies: ChaosClientDependencies) {
    const { name, clusterId, addresses, nodes, pauseMs } = options;
    this.#name = name;
    this.#pauseMs = pauseMs;
    this.#dependencies = dependencies;
    this.#transport = createTcpTransport({ nodeId: name, clusterId, peers: addresses });
    this.#kv = kv.createKvClient(
      { nodes, store: STORE, timeoutMs: TIMEOUT_MS, attemptTimeoutMs: ATTEMPT_TIMEOUT_MS },
      { transport: this.#transport },
    );
  }

  /** Resolves after the operation during which `signal` aborted. */
  async run(signal: AbortSignal): Promise<void> {
    await this.#transport.start();
    try {
      while (!signal.aborted) {
        await this.#execute(this.#generateOperation());
        await pause(2 * this.#pauseMs * this.#dependencies.random.next(), signal);
      }
    } finally {
      await this.#kv.stop();
      await this.#transport.stop();
    }
  }

  #generateOperation(): KeyValueInput {
    const { random, keys } = this.#dependencies;
    const unique = `${this.#name}.${this.#written++}`;
    const roll = random.next();
    if (roll < 0.15) return { op: "put", key: ONCE_PREFIX + unique, value: unique };
    const key = pick(random, keys.names);
    if (roll < 0.5) return { op: "get", key };
    if (roll < 0.75) return { op: "put", key, value: unique };
    if (roll < 0.8) return { op: "delete", key };
    const expected = this.#seen.get(key) ?? null;
    return { op: "compareAndSet", key, value: { expected, update: unique } };
  }

  async #execute(input: KeyValueInput): Promise<void> {
    const { history, inserted, keys, onOperation } = this.#dependencies;
    onOperation();
    const handle = history.invoke(`${this.#name}#${this.#incarnation}`, input);
    const outcome = await perform(kv, this.#kv, input);
    if (outcome.kind === "done") history.complete(handle, outcome.output);
    // A failed read has no effect and no result, so its outcome never counts as unknown.
    else if (outcome.kind === "failed" || input.op === "get") history.fail(handle);
    else this.#switchIdentity(keys, input.key);
    if (input.key.startsWith(ONCE_PREFIX)) {
      const categories = { done: "acknowledged", failed: "rejected", unknown: "unknown" } as const;
      inserted[categories[outcome.kind]].add(input.key);
    } else learn(this.#seen, input, outcome);
  }

  /**
   * Switches to a new client identity, because an operation with an unknown outcome may still take
   * effect concurrently with this client's next ones.
   */
  #switchIdentity(keys: KeyRing, key: string): void {
    this.#incarnation++;
    keys.noteUnknown(key);
  }
}

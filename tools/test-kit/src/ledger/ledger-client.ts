import { ReplicationError } from "@quorate/replication";
import { integerBetween, pick, type Random } from "@quorate/runtime";
import type { SwarmContext } from "@quorate/simulation";
import type { LedgerOracle } from "./ledger-oracle.ts";
import type { LedgerNode } from "./ledger-run.ts";

/**
 * Longer than any node's proposal or read timeout. It is needed because a crashed node never
 * responds.
 */
const REQUEST_TIMEOUT_MS = 6_000;

/** The progress that any client has observed. A later read must not see less. */
export interface SeenByClients {
  lines: number;
  /** The one-based number of the first acknowledged line that was proposed after healing. */
  newLine: number | undefined;
}

/** Pacing and command size of a client. */
export interface ClientOptions {
  readonly thinkMs: number;
  /** Timeout before the client tries another node. A long one keeps it on a partitioned leader. */
  readonly patienceMs: number;
  /** Commands are padded to this length. */
  readonly commandBytes: number;
}

/** A gap in sequence numbers, which is allowed. It is too large for a node to iterate over. */
const SEQUENCE_GAP = 2 ** 45;
/** Sequence numbers that a node must reject. */
const INVALID_SEQUENCES = [-1, 0, 0.5, Number.NaN, 2 ** 60];

/** A client that appends lines exactly once, and occasionally reads the line count. */
export class LedgerClient {
  readonly #name: string;
  readonly #context: SwarmContext<LedgerNode>;
  readonly #oracle: LedgerOracle;
  readonly #seen: SeenByClients;
  readonly #random: Random;
  readonly #options: ClientOptions;
  #sessionId: number | undefined;
  /** Reused by every attempt to open the next session. */
  #nonce: number | undefined;
  #sequence = 0;
  #commands = 0;

  constructor(
    name: string,
    context: SwarmContext<LedgerNode>,
    oracle: LedgerOracle,
    seen: SeenByClients,
    options: ClientOptions,
  ) {
    this.#name = name;
    this.#context = context;
    this.#oracle = oracle;
    this.#seen = seen;
    this.#random = context.random.fork(name);
    this.#options = options;
  }

  async run(): Promise<never> {
    for (;;) {
      if (this.#random.next() < 0.25) await this.#read();
      else if (this.#random.next() < 0.01) await this.#sendInvalidSequence();
      else await this.#append(`${this.#name}.${++this.#commands}`);
      await this.#context.world.sleep(this.#options.thinkMs * 2 * this.#random.next());
    }
  }

  /**
   * Sends an invalid sequence number, which must fail with `invalid-option` unless the node does
   * not respond. Then skips far ahead in the sequence.
   */
  async #sendInvalidSequence(): Promise<void> {
    const session = {
      sessionId: 1,
      sequence: pick(this.#random, INVALID_SEQUENCES),
      answeredBelow: 0,
    };
    const command = new TextEncoder().encode("nonsense");
    const kind = await this.#ask(({ log }) =>
      log.propose(command, { session }).then(
        (outcome) => outcome.kind,
        (error: unknown) => (error as { readonly code?: string }).code,
      ),
    );
    if (kind !== undefined && kind !== "invalid-option") {
      throw new Error(`the number ${session.sequence} of a session was ${kind}`);
    }
    this.#sequence += SEQUENCE_GAP;
  }

  async #append(name: string): Promise<void> {
    const command = name.padEnd(this.#options.commandBytes, ".");
    const bytes = new TextEncoder().encode(command);
    const timeoutMs = this.#options.patienceMs;
    const isNew = this.#context.core !== undefined;
    this.#sequence++;
    const abandoned = new Map<string, number>();
    for (let tries = 0; ; tries++) {
      if (tries > 0) await this.#context.world.sleep(50 + 200 * this.#random.next());
      const sessionId = this.#sessionId ?? (await this.#openSession());
      if (sessionId === undefined) continue;
      const session = { sessionId, sequence: this.#sequence, answeredBelow: this.#sequence };
      const outcome = await this.#ask(async ({ log }) => {
        const { nodeId, term, lastIndex, appliedIndex } = log.status();
        const attempt = `${nodeId} in term ${term} for session ${sessionId}`;
        const proposal = log.propose(bytes, { session, timeoutMs });
        if (log.status().lastIndex === lastIndex) return proposal;
        if ((abandoned.get(attempt) ?? 0) > appliedIndex) {
          this.#context.world.fail(new Error(`${name} was appended again by ${attempt}`));
        }
        const result = await proposal;
        const hasTimedOut = result.kind === "unknown" && result.reason === "timeout";
        if (hasTimedOut) abandoned.set(attempt, lastIndex + 1);
        return result;
      });
      if (outcome?.kind === "committed") {
        const line = this.#committed(command, outcome.result, tries);
        if (isNew) this.#seen.newLine ??= line;
        return;
      }
      if (outcome?.kind === "rejected" && outcome.reason === "session-expired") {
        this.#context.cover("sessions expired");
        // It is now impossible to know whether an earlier attempt was applied.
        this.#oracle.mayComeTwice(command);
        this.#sessionId = undefined;
        this.#sequence = 1;
      } else if (outcome?.kind === "unknown" || outcome === undefined) {
        this.#context.cover("unknown outcomes");
      }
    }
  }

  #committed(command: string, result: Uint8Array, tries: number): number {
    const number = Number(new TextDecoder().decode(result));
    this.#oracle.acknowledged(command, number);
    this.#seen.lines = Math.max(this.#seen.lines, number);
    this.#context.operations++;
    if (tries > 0) this.#context.cover("retried commands");
    return number;
  }

  async #openSession(): Promise<number | undefined> {
    const nonce = (this.#nonce ??= integerBetween(this.#random, 1, 2 ** 52));
    const outcome = await this.#ask(({ log }) =>
      log.openSession({ nonce, timeoutMs: this.#options.patienceMs }),
    );
    if (outcome?.kind !== "committed") return undefined;
    this.#sessionId = outcome.result;
    this.#nonce = undefined;
    this.#sequence = 1;
    return outcome.result;
  }

  async #read(): Promise<void> {
    const atLeast = this.#seen.lines;
    const found = await this.#ask(async ({ log }) => {
      try {
        return (await log.read(({ lines }) => lines.length)).value;
      } catch (error) {
        if (error instanceof ReplicationError) return undefined;
        throw error;
      }
    });
    if (found === undefined) return;
    if (found < atLeast) {
      throw new Error(`${this.#name} read ${found} lines after another client had seen ${atLeast}`);
    }
    this.#seen.lines = Math.max(this.#seen.lines, found);
    this.#context.operations++;
    this.#context.cover("linearizable reads");
  }

  /** Sends a request, usually to a leader. Resolves to `undefined` if there is no response. */
  #ask<R>(question: (node: LedgerNode) => Promise<R>): Promise<R | undefined> {
    const running = this.#context.running();
    // Two nodes may claim to be leader. Entries that the partitioned one accepts must not survive.
    const leading = running.filter(({ instance }) => instance!.log.status().role === "leader");
    const asked = leading.length > 0 && this.#random.next() < 0.8 ? leading : running;
    const node = asked[integerBetween(this.#random, 0, asked.length - 1)];
    if (!node) return Promise.resolve(undefined);
    const { clock } = this.#context.world;
    return new Promise((resolve, reject) => {
      const timer = clock.setTimer(REQUEST_TIMEOUT_MS, () => resolve(undefined));
      question(node.instance!).then(
        (answer) => {
          timer.cancel();
          resolve(answer);
        },
        (error: unknown) => {
          timer.cancel();
          reject(error);
        },
      );
    });
  }
}

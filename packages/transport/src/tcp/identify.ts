import type { Clock } from "@quorate/runtime";
import { TransportError } from "../transport-error.ts";
import type { NodeId } from "../transport.ts";
import { MAX_TIMEOUT_MS } from "../validate.ts";
import { describeAddress, type TcpAddress } from "./address.ts";
import { DialAttempt } from "./dial-attempt.ts";
import type { Identity } from "./handshake.ts";

/** Options for `TcpTransport.identify`. */
export interface IdentifyOptions {
  /**
   * Timeout for the whole call. `connectTimeoutMs` and `handshakeTimeoutMs` apply in any case.
   *
   * @default none
   */
  readonly timeoutMs?: number | undefined;
  /** Cancels the call, which then rejects with the signal's reason. */
  readonly signal?: AbortSignal | undefined;
}

/** Runs a transport's `identify` queries, each on a temporary connection of its own. */
export class IdentifyQueries {
  readonly #identity: Identity;
  readonly #clock: Clock;
  readonly #pending = new Set<(reason: unknown) => void>();

  constructor(identity: Identity, clock: Clock) {
    this.#identity = identity;
    this.#clock = clock;
  }

  run(address: TcpAddress, options: IdentifyOptions): Promise<NodeId> {
    const { timeoutMs = Infinity, signal } = options;
    const target = `the node at ${describeAddress(address)}`;
    return new Promise((resolve, reject) => {
      signal?.throwIfAborted();
      const finish = (): void => {
        attempt.abandon();
        timer.cancel();
        signal?.removeEventListener("abort", abort);
        this.#pending.delete(fail);
      };
      const fail = (reason: unknown): void => {
        finish();
        reject(reason);
      };
      const abort = (): void => fail(signal?.reason);
      const refuse = (reason: string): void =>
        fail(new TransportError("refused", `cannot identify ${target}: ${reason}`));
      const attempt = new DialAttempt(undefined, address, this.#identity, this.#clock, {
        onEstablished: (_socket, remote) => {
          finish();
          resolve(remote.from);
        },
        onFailed: (error) => (error.code === "refused" ? refuse(error.message) : fail(error)),
        onRedundant: () => refuse("the node does not support this query"),
      });
      const timer = this.#clock.setTimer(Math.min(timeoutMs, MAX_TIMEOUT_MS), () => {
        fail(new TransportError("unreachable", `${target} did not respond within ${timeoutMs} ms`));
      });
      signal?.addEventListener("abort", abort, { once: true });
      this.#pending.add(fail);
    });
  }

  /** Rejects all pending queries. */
  failAll(error: TransportError): void {
    for (const fail of this.#pending) fail(error);
  }
}

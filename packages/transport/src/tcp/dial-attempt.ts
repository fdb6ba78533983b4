import type { LookupFunction, Socket } from "node:net";
import type { Clock, Timer } from "@quorate/runtime";
import { TransportError } from "../transport-error.ts";
import type { NodeId } from "../transport.ts";
import { describeAddress, type TcpAddress } from "./address.ts";
import { encodeGreeting, type Greeting, type Refusal } from "./greeting.ts";
import { type Identity, readGreeting } from "./handshake.ts";
import { lookUp } from "./name-lookup.ts";

export interface DialOutcome {
  onEstablished(socket: Socket, remote: Greeting, rest: Uint8Array): void;
  onFailed(error: TransportError): void;
  /** Called if the other side prefers another connection between the two nodes. */
  onRedundant(): void;
}

/** One attempt to connect to a node. Reports exactly one outcome, unless it is abandoned. */
export class DialAttempt {
  /**
   * True once the greeting is sent. The other side may then consider the connection established.
   */
  greeted = false;
  /** Whether the attempt has timed out although the peer's kernel had accepted the connection. */
  hasHandshakeExpired = false;
  readonly #peer: NodeId | undefined;
  readonly #address: TcpAddress;
  readonly #identity: Identity;
  readonly #clock: Clock;
  readonly #outcome: DialOutcome;
  readonly #socket: Socket;
  #timer: Timer;
  #timeoutFactor = 1;
  #isConnected = false;
  #finished = false;
  #isResolving = false;
  #cancelLookup: (() => void) | undefined;

  /** Without a `peer`, the attempt only queries the ID of the node at the address. */
  constructor(
    peer: NodeId | undefined,
    address: TcpAddress,
    identity: Identity,
    clock: Clock,
    outcome: DialOutcome,
  ) {
    this.#peer = peer;
    this.#address = address;
    this.#identity = identity;
    this.#clock = clock;
    this.#outcome = outcome;
    const lookup: LookupFunction = (host, options, callback) => {
      this.#isResolving = true;
      this.#cancelLookup = lookUp(host, options, (...result) => {
        this.#isResolving = false;
        callback(...result);
      });
    };
    // The socket comes first, so that no timer is left running if creating it throws.
    const { platform, credentials } = identity;
    this.#socket = platform.dial(address, credentials, lookup, () => this.#greet());
    if (identity.options.unref) this.#socket.unref();
    this.#socket.on("error", (cause) => this.#socketFailed(cause));
    this.#socket.prependOnceListener("connect", () => this.#connected());
    this.#timer = this.#startTimer();
  }

  /** Multiplies the timeouts that apply once the TCP connection exists. */
  setTimeoutFactor(factor: number): void {
    if (factor === this.#timeoutFactor) return;
    this.#timeoutFactor = factor;
    if (this.#isConnected) this.#restartTimer();
  }

  /** Cancels the attempt without reporting an outcome. */
  abandon(): void {
    this.#finish();
    this.#socket.destroy();
  }

  #connected(): void {
    this.#isConnected = true;
    if (this.#timeoutFactor > 1) this.#restartTimer();
  }

  #greet(): void {
    this.greeted = true;
    this.#restartTimer();
    this.#socket.write(encodeGreeting(this.#identity.greeting(this.#peer)));
    readGreeting(
      this.#socket,
      (response, rest) => this.#handleResponse(response, rest),
      (error) => {
        const hint = error.code === "unreachable" ? this.#closeHint() : "";
        this.#fail(`failed the handshake: ${error.message}${hint}`, error);
      },
    );
  }

  #handleResponse(response: Greeting | Refusal, rest: Uint8Array): void {
    if (this.#finished) return;
    if ("refused" in response) {
      if (response.redundant) {
        this.abandon();
        this.#outcome.onRedundant();
      } else if (response.tls) {
        this.#fail(`rejected this node's certificate: ${response.refused}`);
      } else {
        this.#report(new TransportError("refused", response.refused));
      }
      return;
    }
    const reason = this.#identity.checkListener(response, this.#socket, this.#peer);
    if (reason === undefined) {
      this.#finish();
      this.#outcome.onEstablished(this.#socket, response, rest);
    } else {
      this.#report(new TransportError("refused", reason));
    }
  }

  #socketFailed(cause: NodeJS.ErrnoException): void {
    // If a name has several addresses, Node.js reports an AggregateError with an empty message.
    const errors = cause instanceof AggregateError ? (cause.errors as Error[]) : [cause];
    const message = errors.map((error) => error.message.trim()).join(", ");
    const { code = "" } = cause;
    if (code === "ECONNREFUSED") {
      this.#fail(`cannot be reached: connection refused (${message})`, cause);
    } else if (cause.syscall === "getaddrinfo") {
      this.#fail(`cannot be reached: the DNS lookup failed (${message})`, cause);
    } else {
      const hint = code === "ECONNRESET" || code.startsWith("ERR_SSL") ? this.#closeHint() : "";
      this.#fail(`cannot be reached: ${message}${hint}`, cause);
    }
  }

  /** A node closes the connection without a reason if it is stopping or busy, or only one side uses TLS. */
  #closeHint(): string {
    const busy =
      "; the node may be restarting, or may have too many handshakes in progress (maxHandshakes)";
    if (!this.#identity.credentials)
      return `${busy}, or it uses TLS and the tls option is missing here`;
    return this.greeted ? "" : `${busy}, or it is not a Quorate node with the tls option set`;
  }

  #restartTimer(): void {
    this.#timer.cancel();
    this.#timer = this.#startTimer();
  }

  #startTimer(): Timer {
    const { connectTimeoutMs, handshakeTimeoutMs } = this.#identity.options;
    const timeoutMs = this.#timeoutFactor * (this.greeted ? handshakeTimeoutMs : connectTimeoutMs);
    const problem = this.greeted ? "did not complete the handshake" : "was not reached";
    return this.#clock.setTimer(timeoutMs, () => {
      this.hasHandshakeExpired = this.#isConnected;
      const hint = this.#isResolving ? ", because the DNS lookup did not finish" : "";
      this.#fail(`${problem} within ${timeoutMs} ms${hint}`);
    });
  }

  #fail(problem: string, cause?: Error): void {
    if (this.#finished) return;
    let message = `${this.#peer ?? "the node"} at ${describeAddress(this.#address)} ${problem}`;
    // A peer that rejects this node's expired certificate may close before its reason arrives.
    const own = this.#identity.credentials?.validityProblem();
    if (own !== undefined && !problem.includes(own)) message += `; on this node, ${own}`;
    this.#report(new TransportError("unreachable", message, { cause }));
  }

  #report(error: TransportError): void {
    this.abandon();
    this.#outcome.onFailed(error);
  }

  #finish(): void {
    this.#finished = true;
    this.#cancelLookup?.();
    this.#timer.cancel();
  }
}

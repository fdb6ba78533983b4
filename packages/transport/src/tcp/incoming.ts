import type { Socket } from "node:net";
import type { Clock } from "@quorate/runtime";
import { encodeGreeting, type Greeting, PROTOCOL_VERSION, type Refusal } from "./greeting.ts";
import { type Identity, respondAndClose } from "./handshake.ts";

/** An incoming connection whose greeting has arrived and still needs a response. */
export class Incoming {
  readonly socket: Socket;
  readonly remote: Greeting;
  /** Bytes that arrived after the greeting. */
  readonly rest: Uint8Array;
  readonly #identity: Identity;
  readonly #clock: Clock;

  constructor(
    socket: Socket,
    remote: Greeting,
    rest: Uint8Array,
    identity: Identity,
    clock: Clock,
  ) {
    this.socket = socket;
    this.remote = remote;
    this.rest = rest;
    this.#identity = identity;
    this.#clock = clock;
  }

  get isOpen(): boolean {
    return !this.socket.destroyed;
  }

  accept(): void {
    this.socket.write(encodeGreeting(this.#identity.greeting(this.remote.from)));
  }

  /** Responds to an `identify` query with this node's greeting, and closes. */
  identify(): void {
    this.#respondAndClose(this.#identity.greeting(this.remote.from));
  }

  /**
   * Sends a refusal and closes. `reason` should name both nodes, since both sides report it.
   * `redundant` means that nothing is wrong, and another connection between them is preferred.
   */
  refuse(reason: string, redundant: boolean): void {
    this.#respondAndClose({ version: PROTOCOL_VERSION, refused: reason, redundant });
  }

  #respondAndClose(response: Greeting | Refusal): void {
    respondAndClose(this.socket, response, this.#clock, this.#identity.options.handshakeTimeoutMs);
  }
}

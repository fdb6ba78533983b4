import { once } from "node:events";
import { createServer, type Server, Socket } from "node:net";
import { Pipe } from "./pipe.ts";

const HOST = "127.0.0.1";
/** Maximum connections per link, including half-closed ones. Further ones are rejected. */
const MAX_CONNECTIONS = 64;

/** The state of each direction of a link: `forward` to the dialed node, `backward` from it. */
export interface LinkState {
  readonly forward: "open" | "blocked";
  readonly backward: "open" | "blocked";
  /** Added to each direction. */
  readonly delayMs: number;
}

export const HEALTHY: LinkState = { forward: "open", backward: "open", delayMs: 0 };

/**
 * A TCP proxy between one node and a peer that it dials. A blocked direction buffers its bytes,
 * which models TCP retransmission across a partition: they arrive once it is unblocked, unless the
 * connection was abandoned. As in TCP, bytes are never reordered or dropped within a connection. A
 * new connection reaches the peer only when both directions are open, because the handshake needs
 * both.
 */
export class Link {
  readonly #server: Server;
  readonly #target: number;
  readonly #sockets = new Set<Socket>();
  readonly #pipes = new Set<Pipe>();
  /** Callbacks that dial the peer, one per connection accepted while a direction was blocked. */
  readonly #pendingDials = new Set<() => void>();
  #state = HEALTHY;

  private constructor(server: Server, target: number) {
    this.#server = server;
    this.#target = target;
    server.maxConnections = MAX_CONNECTIONS;
    server.on("connection", (inbound: Socket) => this.#accept(inbound));
  }

  /** Listens on a free port of 127.0.0.1 and forwards each connection to local port `target`. */
  static async listen(target: number): Promise<Link> {
    const server = createServer();
    await once(server.listen(0, HOST), "listening");
    return new Link(server, target);
  }

  get port(): number {
    return (this.#server.address() as { readonly port: number }).port;
  }

  set state(state: LinkState) {
    this.#state = state;
    for (const pipe of this.#pipes) pipe.flush();
    if (this.#isOpen) for (const dial of this.#pendingDials) dial();
  }

  async close(): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
    this.#server.close();
    await once(this.#server, "close");
  }

  get #isOpen(): boolean {
    return this.#state.forward === "open" && this.#state.backward === "open";
  }

  #accept(inbound: Socket): void {
    const outbound = new Socket();
    let isDialled = false;
    const delayFor = (direction: "forward" | "backward") => () =>
      isDialled && this.#state[direction] === "open" ? this.#state.delayMs : undefined;
    const forward = new Pipe(inbound, outbound, delayFor("forward"));
    const backward = new Pipe(outbound, inbound, delayFor("backward"));
    const dial = (): void => {
      isDialled = true;
      this.#pendingDials.delete(dial);
      outbound.connect(this.#target, HOST);
      forward.flush();
    };
    this.#pendingDials.add(dial);
    this.#pipes.add(forward).add(backward);
    this.#track(inbound, () => {
      if (this.#pendingDials.delete(dial)) outbound.destroy(); // closed before the peer was dialed
    });
    this.#track(outbound, () => {});
    const removePipes = (): void => {
      if (!inbound.destroyed || !outbound.destroyed) return;
      this.#pipes.delete(forward);
      this.#pipes.delete(backward);
    };
    inbound.on("close", removePipes);
    outbound.on("close", removePipes);
    if (this.#isOpen) dial();
  }

  #track(socket: Socket, onClose: () => void): void {
    socket.setNoDelay(true);
    socket.on("error", () => {}); // "close" follows
    this.#sockets.add(socket);
    socket.on("close", () => {
      this.#sockets.delete(socket);
      onClose();
    });
  }
}

import { EventEmitter, once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { type Message, readMessages } from "./message.ts";

/** The endpoint's scripted reaction to a request. */
export interface Reaction {
  /** The raw response. By default nothing is sent. */
  readonly response?: string;
  /** Whether to react to the request head, without waiting for the body. */
  readonly early?: boolean;
  /** Whether to close the connection after the response. */
  readonly closes?: boolean;
  /** Whether to close a reused connection without responding, as an idle timeout would. */
  readonly closesReused?: boolean;
}

/**
 * A TCP server that sends scripted responses, valid or not, and records its requests. Emits `head`
 * with the socket when a request head has arrived.
 */
export class ScriptedEndpoint extends EventEmitter {
  reaction: Reaction = {};
  /** The requests so far, including partial ones. Clear it between cases. */
  readonly received: Message[] = [];
  readonly #sockets = new Set<Socket>();
  readonly #server = createServer({ allowHalfOpen: true }, (socket) => this.#serve(socket));

  async listen(): Promise<number> {
    await once(this.#server.listen(0, "127.0.0.1"), "listening");
    return (this.#server.address() as AddressInfo).port;
  }

  async close(): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
    await new Promise((closed) => this.#server.close(closed));
  }

  #serve(socket: Socket): void {
    this.#sockets.add(socket);
    socket.on("error", () => {});
    socket.once("close", () => this.#sockets.delete(socket));
    let bytes = "";
    let served = 0;
    /** Index in `received` of the request at the start of `bytes`. */
    let at = -1;
    let responded = false;
    const react = (): void => {
      const { response = "", closes = false, closesReused = false } = this.reaction;
      responded = true;
      if (closesReused && served > 0) socket.destroy();
      else if (closes) socket.end(response, "latin1", () => socket.destroySoon());
      else socket.write(response, "latin1");
    };
    socket.on("end", () => socket.end());
    socket.on("data", (chunk) => {
      bytes += chunk.toString("latin1");
      for (;;) {
        const [request] = readMessages(bytes);
        if (!request) return;
        if (at < 0) at = this.received.push(request) - 1;
        else this.received[at] = request;
        this.emit("head", socket);
        if (!responded && (request.isComplete || this.reaction.early)) react();
        if (!request.isComplete) return;
        bytes = bytes.slice(request.length);
        at = -1;
        responded = false;
        served++;
      }
    });
  }
}

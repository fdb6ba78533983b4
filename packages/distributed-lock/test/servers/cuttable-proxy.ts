import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";

/** A TCP proxy that can break the connections between clients and a server. */
export class CuttableProxy {
  readonly port: number;
  readonly #sockets: Set<Socket>;
  readonly #close: () => void;

  private constructor(port: number, sockets: Set<Socket>, close: () => void) {
    this.port = port;
    this.#sockets = sockets;
    this.#close = close;
  }

  static async start(serverPort: number): Promise<CuttableProxy> {
    const sockets = new Set<Socket>();
    const track = (socket: Socket): Socket => {
      sockets.add(socket);
      socket.on("error", () => {});
      socket.on("close", () => sockets.delete(socket));
      return socket;
    };
    const listener = createServer((socket) => {
      const upstream = connect(serverPort, "127.0.0.1");
      track(socket).pipe(track(upstream)).pipe(socket);
      socket.on("close", () => upstream.destroy());
      upstream.on("close", () => socket.destroy());
    });
    listener.listen(0, "127.0.0.1");
    await once(listener, "listening");
    const { port } = listener.address() as AddressInfo;
    return new CuttableProxy(port, sockets, () => listener.close());
  }

  /** Destroys all sockets and returns their number. New connections are still accepted. */
  cut(): number {
    const count = this.#sockets.size;
    for (const socket of this.#sockets) socket.destroy();
    return count;
  }

  /** Discards all further data on the oldest connection without closing it. */
  silenceOldest(): void {
    const [socket, upstream] = this.#sockets;
    for (const end of [socket!, upstream!]) end.unpipe().resume();
  }

  stop(): void {
    this.#close();
    this.cut();
  }
}

import { setImmediate } from "node:timers/promises";
import { type RequestHandler, type Transport, TransportError } from "@quorate/transport";

/** The part of the cluster package's `Api` that registers its request handler. */
interface Api {
  serve(transport: Pick<Transport, "onRequest">): unknown;
}

/**
 * `unreachable`: the request never arrives. `connection-lost`: the service handles the request, but
 * the response is lost.
 */
export type Failure = "unreachable" | "connection-lost";

/** Replaces a gateway's transport with one that calls services in this process. */
export class MemoryServices {
  readonly #handlers = new Map<string, RequestHandler>();
  readonly #failures = new Map<string, Failure>();

  add(id: string, api: Api, failure?: Failure): void {
    if (failure) this.#failures.set(id, failure);
    api.serve({
      onRequest: (_, handler) => {
        this.#handlers.set(id, handler);
        return () => this.#handlers.delete(id);
      },
    });
  }

  async request(to: string, _protocol: string, message: Uint8Array): Promise<Uint8Array> {
    const failure = this.#failures.get(to);
    await setImmediate(); // Yield, so that concurrent requests overlap as on a network.
    if (failure === "unreachable") throw new TransportError(failure, `${to} is gone`);
    const answer = await this.#handlers.get(to)!("gateway", message, new AbortController().signal);
    if (failure) throw new TransportError(failure, `${to} died`);
    return answer;
  }

  addPeer(): void {}

  removePeer(): void {}
}

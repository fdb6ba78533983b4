import type { TransportStream } from "../transport-stream.ts";
import type { RequestOptions } from "../transport.ts";

/**
 * Sends to one node, with the ordering, loss and errors that `Transport` documents. `request` and
 * `openStream` may throw synchronously; `SessionTransport` converts that to a rejection.
 */
export interface Route {
  send(protocol: string, message: Uint8Array): boolean;
  request(protocol: string, message: Uint8Array, options: RequestOptions): Promise<Uint8Array>;
  openStream(protocol: string, signal: AbortSignal | undefined): Promise<TransportStream>;
}

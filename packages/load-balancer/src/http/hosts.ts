/**
 * Recognizes the hosting environments that call the proxy without a real connection: Fastify's
 * `inject` and serverless adapters. Several of these checks can be true for one request.
 */
import { IncomingMessage, type ServerResponse } from "node:http";

/** Whether the request comes from Fastify's `inject`. */
export function isInjected(request: object): boolean {
  return !(request instanceof IncomingMessage);
}

/** Whether a serverless adapter has made the request, and filled only its `headers`. */
export function lacksRawHeaders({ rawHeaders }: IncomingMessage): boolean {
  return rawHeaders.length === 0;
}

/** Whether a serverless adapter collects this response, with a socket that is not a stream. */
export function hasStubSocket({ socket }: ServerResponse): boolean {
  return Boolean(socket) && typeof socket?.setDefaultEncoding !== "function";
}

/**
 * Calls `listener` once, when the response has closed. A stub socket never closes, so `finish` and
 * `error` count too. Its adapter also waits for one of those two events, so the stub's `destroy` is
 * replaced with one that emits `error`.
 */
export function onceClosed(response: ServerResponse, listener: () => void): void {
  if (!hasStubSocket(response)) return void response.once("close", listener);
  void new Promise((resolve) => {
    response.once("finish", resolve).once("close", resolve).on("error", resolve);
  }).then(listener);
  const socket = response.socket!;
  socket.destroy = (error) => {
    response.emit("error", error ?? new Error("the proxy aborted the response"));
    return socket;
  };
}

import { once } from "node:events";
import { connect, type Socket } from "node:net";
import type { Reaction, ScriptedEndpoint } from "./endpoint.ts";
import { isFinal, type Message, readMessages, statusOf } from "./message.ts";

/** The bytes that a client sends, and its behavior. */
export interface ClientScript {
  /** One or more raw requests. */
  readonly sends: string;
  /** Bytes to send after 100 Continue. */
  readonly onContinue?: string;
  /** Whether to disconnect as soon as the endpoint receives the request head. */
  readonly disconnects?: boolean;
  /** Number of final responses to wait for. @default 1 */
  readonly responses?: number;
}

/** The messages that the client and the endpoint received. */
export interface Observed {
  /** Includes informational responses. */
  readonly responses: readonly Message[];
  readonly requests: readonly Message[];
  /** Whether the client timed out. */
  readonly hung: boolean;
}

/** Sends a request through a proxy to an endpoint that follows `reaction`. */
export async function exchange(
  port: number,
  endpoint: ScriptedEndpoint,
  client: ClientScript,
  reaction: Reaction,
  /** Timeout for the exchange, in ms. By default there is none. */
  timeoutMs?: number,
): Promise<Observed> {
  if (reaction.closesReused) {
    const response = "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n";
    await exchange(port, endpoint, { sends: WARM_UP }, { response }, timeoutMs);
  }
  endpoint.reaction = reaction;
  endpoint.received.length = 0;
  const signal = timeoutMs === undefined ? undefined : AbortSignal.timeout(timeoutMs);
  const socket = connect({ port, host: "127.0.0.1", ...(signal && { signal }) });
  socket.on("error", () => {}); // a reset also ends a response
  socket.write(client.sends, "latin1");
  let responses: readonly Message[] = [];
  if (client.disconnects) await disconnect(socket, endpoint, signal).catch(() => {});
  else responses = await readResponses(socket, client);
  socket.destroy();
  return { responses, requests: [...endpoint.received], hung: signal?.aborted ?? false };
}

const WARM_UP = "GET /warm HTTP/1.1\r\nHost: site.test\r\n\r\n";

/** Disconnects, and resolves when the proxy has closed its connection to the endpoint. */
async function disconnect(
  socket: Socket,
  endpoint: ScriptedEndpoint,
  signal: AbortSignal | undefined,
): Promise<void> {
  const [served] = (await once(endpoint, "head", { signal })) as [Socket];
  socket.destroy();
  try {
    await once(served, "close", { signal });
  } finally {
    served.destroy(); // otherwise a proxy that leaks connections would exhaust its pool
  }
}

function readResponses(socket: Socket, client: ClientScript): Promise<readonly Message[]> {
  const toHead = client.sends.startsWith("HEAD");
  const { responses: wanted = 1 } = client;
  return new Promise((resolve) => {
    let bytes = "";
    let rest = client.onContinue;
    socket.on("data", (chunk) => {
      bytes += chunk.toString("latin1");
      const messages = readMessages(bytes, { toHead });
      const final = messages.filter((message) => isFinal(message) && message.isComplete);
      if (final.length >= wanted) resolve(messages);
      if (rest === undefined || !messages.some((message) => statusOf(message) === 100)) return;
      socket.write(rest, "latin1");
      rest = undefined;
    });
    socket.once("close", () => resolve(readMessages(bytes, { toHead, ended: true })));
  });
}

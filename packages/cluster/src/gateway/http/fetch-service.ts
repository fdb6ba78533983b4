/** Serves a web-standard handler to the cluster's gateways over HTTP. */
import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { createServer as createTlsServer } from "node:https";
import type { AddressInfo } from "node:net";
import { type Clock, systemClock, type Timer } from "@quorate/runtime";
import { describeKind, messageOf } from "@quorate/runtime/options/internal";
import { inScopeOf } from "@quorate/runtime/tracing/internal";
import { createRequest, sendResponse } from "@remix-run/node-fetch-server";
import type { TlsFiles } from "../../nodes/machines/certificates.ts";
import { asRequest } from "../../supervisor/spared-work.ts";
import { READY_PATH, SERVED_BY, WORKED_MS } from "./service-protocol.ts";
import { trackConnections } from "./connections.ts";
import { type ApiResponse, errorResponse, pathForLog, problem, timedOut } from "./answers.ts";
import type { ListeningInstance } from "./registration.ts";
import {
  HTTP_REQUEST,
  OPERATIONS,
  type RequestOperation,
  traceRequest,
} from "./request-tracing.ts";

/** Where an instance listens. With `tls`, it accepts only the cluster's own certificates. */
export interface ServiceAddress {
  readonly host: string;
  readonly port: number;
  readonly tls?: TlsFiles | undefined;
}

interface FetchService {
  readonly id: string;
  /** The declared name of the service. */
  readonly name?: string;
  readonly handle: (request: Request) => Promise<Response> | Response;
  readonly timeoutMs: number;
  readonly warn: (message: string) => void;
}

export async function serveFetch(
  service: FetchService,
  { host, port, tls }: ServiceAddress,
  clock: Clock = systemClock,
): Promise<ListeningInstance> {
  const labels = service.name ? ({ role: "service", service: service.name } as const) : undefined;
  let isReady = true;
  const server = tls ? createTlsServer({ ...tls, requestCert: true }) : createServer();
  // Only gateways close idle connections, so that a request never meets one that is closing.
  server.keepAliveTimeout = 0;
  server.on("request", (incoming: IncomingMessage, outgoing: ServerResponse) => {
    if (incoming.url === READY_PATH) outgoing.writeHead(isReady ? 204 : 503).end();
    else if (!HTTP_REQUEST.hasSubscribers) void respond(service, incoming, outgoing, clock);
    else {
      const handle = (operation: RequestOperation): void =>
        void respond(service, incoming, outgoing, clock, operation);
      traceRequest(incoming, outgoing, undefined, handle, labels);
    }
  });
  const endConnections = trackConnections(server);
  await once(server.listen(port, host), "listening");
  return {
    port: (server.address() as AddressInfo).port,
    ...(tls && { scheme: "https" }),
    failHealthCheck: () => void (isReady = false),
    close: async () => {
      endConnections(service.timeoutMs);
      await once(server.close(), "close");
    },
  };
}

async function respond(
  { id, handle, timeoutMs, warn }: FetchService,
  incoming: IncomingMessage,
  outgoing: ServerResponse,
  clock: Clock,
  operation?: RequestOperation,
): Promise<void> {
  const startMs = clock.now();
  outgoing.setHeader(SERVED_BY, id);
  let request: Request;
  try {
    // The gateway has replaced the forwarding headers that it does not trust.
    request = createRequest(incoming, outgoing, { trustProxy: true });
  } catch (error) {
    return abandon(outgoing, problem(400, messageOf(error)));
  }
  if (operation) OPERATIONS.set(request, operation);
  outgoing.once("finish", () => incoming.complete || discardUpload(incoming));
  let timer: Timer | undefined;
  const startTimer = (): void => {
    timer = clock.setTimer(timeoutMs, () => {
      const message = `${request.method} ${pathForLog(request)} exceeded requestTimeoutMs, ${timeoutMs} ms`;
      inScopeOf(operation, () => warn(message));
      outgoing.setHeader(WORKED_MS, clock.now() - startMs);
      abandon(outgoing, timedOut(request.method, timeoutMs));
    });
  };
  // The time of an upload is the client's, not the handler's.
  if (request.body) incoming.once("end", startTimer);
  else startTimer();
  const response = await asRequest(() => call(handle, request));
  incoming.off("end", startTimer);
  timer?.cancel();
  if (!response || outgoing.headersSent) return void response?.body?.cancel().catch(() => {});
  outgoing.setHeader(WORKED_MS, clock.now() - startMs);
  try {
    // Reading a streamed body runs the application's code too.
    const sent = asRequest(() => sendResponse(outgoing, withTrueEncoding(response)));
    // The head otherwise waits for the first chunk, which a stream of events may not have for long.
    setImmediate(() => outgoing.headersSent && !outgoing.writableEnded && flushHead(outgoing));
    await sent;
  } catch (error) {
    if (request.signal.aborted) return;
    const failure = errorResponse(error, request);
    // Ending a started response would make a truncated body look complete.
    if (outgoing.headersSent) outgoing.destroy();
    else await sendResponse(outgoing, failure).catch(() => outgoing.destroy());
  }
}

/** Node.js flushes a head in the socket's default encoding, and UTF-8 changes bytes above 127. */
function flushHead(outgoing: ServerResponse): void {
  outgoing.socket?.setDefaultEncoding("latin1");
  outgoing.flushHeaders();
  outgoing.socket?.setDefaultEncoding("utf8");
}

/** Returns nothing if the handler failed after the request was aborted. */
async function call(
  handle: FetchService["handle"],
  request: Request,
): Promise<Response | undefined> {
  try {
    const response = await handle(request);
    if (typeof response?.headers?.get === "function") return response;
    throw new TypeError(`fetch must return a Response, not ${describeKind(response)}`);
  } catch (error) {
    return request.signal.aborted ? undefined : errorResponse(error, request);
  }
}

/** Frees the connection for the next request. A handler that still reads the body gets an error. */
function discardUpload(incoming: IncomingMessage): void {
  incoming.removeAllListeners("data").removeAllListeners("end").resume();
}

/** A response from `fetch` has a decompressed body, but the headers of the compressed one. */
function withTrueEncoding(response: Response): Response {
  const encoding = response.url ? response.headers.get("content-encoding") : null;
  if (!encoding || !/^(gzip|deflate|br)$/i.test(encoding)) return response;
  const corrected = new Response(response.body, response);
  for (const name of ["content-encoding", "content-length"]) corrected.headers.delete(name);
  return corrected;
}

/**
 * Sends a complete response, and closes the connection instead of calling `end`. That aborts
 * `request.signal`, so a handler that is still running can stop.
 */
function abandon(outgoing: ServerResponse, { status, headers, body }: ApiResponse): void {
  const length = Buffer.byteLength(body);
  outgoing.writeHead(status, { ...headers, "content-length": length, connection: "close" });
  outgoing.flushHeaders();
  outgoing.write(body, () => outgoing.destroy());
}

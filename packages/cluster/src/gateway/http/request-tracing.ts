/** Publishes the application requests that a gateway or a service receives as `http:request`. */
import type { IncomingMessage, ServerResponse } from "node:http";
import type { Operation, OperationDetails, TraceHeaders } from "@quorate/runtime/tracing";
import { OperationChannel } from "@quorate/runtime/tracing/internal";
import type { FastifyInstance, FastifyRequest } from "fastify";
import type { ApiResponse } from "./answers.ts";
import { ADMIN_PATH } from "./service-protocol.ts";

export const HTTP_REQUEST: OperationChannel<"http:request"> = new OperationChannel("http:request");

/** The health checks of a service with routes. */
const PROBES = new Set(["/health", "/health/ready", "/health/live"]);
/** Subscribers need no credentials to continue a trace. */
const SECRET_HEADERS = new Set(["authorization", "cookie", "proxy-authorization"]);
const PARAMETER = /:(\w+)(?:\(.*?\))?|\*/g;

type Details = OperationDetails["http:request"];
type Labels = Pick<Details, "role" | "service">;
export type RequestOperation = Operation<Details>;

/** The role and the service of each Fastify server and `Api` of a cluster. */
export const RECEIVERS: WeakMap<object, Labels> = new WeakMap();
/** The operation of each traced request of a `fetch` service. */
export const OPERATIONS: WeakMap<Request, RequestOperation> = new WeakMap();

/**
 * Names the route of a `fetch` service's request in its span and its duration metric. It does
 * nothing if the request is not traced.
 *
 * @param request The object that `fetch` received.
 * @param route A template such as `/rooms/:id`. Each value adds metric series, so never pass a path.
 */
export function reportRoute(request: Request, route: string): void {
  const operation = HTTP_REQUEST.hasSubscribers && OPERATIONS.get(request);
  if (operation && route) operation.details.route = route;
}

/** Runs `handle` in an operation that lasts until the response has ended. */
export function traceRequest(
  incoming: IncomingMessage,
  outgoing: ServerResponse,
  route: string | undefined,
  handle: (operation: RequestOperation) => void,
  labels?: Labels,
): void {
  const { method = "GET", url = "/", socket } = incoming;
  const scheme = "encrypted" in socket ? "https" : "http";
  const details = {
    method,
    scheme,
    path: url.split("?", 1)[0]!,
    ...(route && { route }),
    ...labels,
  };
  const work = (operation: RequestOperation): Promise<void> => {
    const closed = new Promise((resolve) => outgoing.once("close", resolve));
    handle(operation);
    return closed.then(() => {
      if (outgoing.headersSent) recordStatus(operation, outgoing.statusCode);
      else operation.failure = "aborted";
    });
  };
  void HTTP_REQUEST.trace(details, work, headersOf(incoming));
}

/** Returns false for probes and for the routes of the cluster itself. */
export function isApplicationRequest({ url, routeOptions }: FastifyRequest): boolean {
  const isOwn = url.startsWith(`${ADMIN_PATH}/`) || "isUntraced" in Object(routeOptions.config);
  return !isOwn && !PROBES.has(routeOptions.url ?? "");
}

/** Traces the requests of a server, except probes and the routes of the cluster itself. */
export function traceRequests(server: FastifyInstance): void {
  server.addHook("onRequest", (request, reply, done) => {
    if (!HTTP_REQUEST.hasSubscribers || !isApplicationRequest(request)) return done();
    const { url: route, config } = request.routeOptions;
    const { tracedService: service } = Object(config) as { tracedService?: string };
    const labels = { ...RECEIVERS.get(server), ...(service && { service }) };
    traceRequest(request.raw, reply.raw, route, () => done(), labels);
  });
}

/** Excludes the routes that are added to `scope` from now on, also from the gateway's traffic. */
export function excludeFromTraces(scope: FastifyInstance): void {
  scope.addHook("onRoute", (route) => {
    route.config = Object.assign({ isUntraced: true }, route.config);
  });
}

/** Attributes the routes that are added to `scope` from now on to a service. */
export function traceAsService(scope: FastifyInstance, tracedService: string): void {
  scope.addHook("onRoute", (route) => {
    route.config = Object.assign({ tracedService }, route.config);
  });
}

/**
 * Traces a request that a gateway forwarded over the transport, which has already continued the
 * gateway's trace. The request's own headers are the client's, and would skip the gateway.
 */
export function traceForwarded(
  { method, url: route }: { readonly method: string; readonly url: string },
  params: Readonly<Record<string, string | undefined>> | undefined,
  handle: () => Promise<ApiResponse>,
  labels?: Labels,
): Promise<ApiResponse> {
  if (PROBES.has(route)) return handle();
  const path = route.replaceAll(PARAMETER, (_, name: string = "*") => params?.[name] ?? "");
  return HTTP_REQUEST.trace(
    { method, scheme: "http", path, route, ...labels },
    async (operation) => {
      const response = await handle();
      recordStatus(operation, response.status);
      return response;
    },
  );
}

function recordStatus(operation: RequestOperation, status: number): void {
  operation.details.status = status;
  if (status >= 500) operation.failure = String(status);
}

function headersOf({ headers }: IncomingMessage): TraceHeaders {
  return Object.fromEntries(
    Object.entries(headers).flatMap(([name, value]) =>
      typeof value === "string" && !SECRET_HEADERS.has(name) ? [[name, value]] : [],
    ),
  );
}

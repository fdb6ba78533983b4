import { is, type OptionRules } from "@quorate/runtime/options/internal";
import fastify, { type FastifyInstance, type FastifyReply, type FastifyRequest } from "fastify";
import { isUtf8 } from "node:buffer";
import { METHODS, STATUS_CODES } from "node:http";
import type { Socket } from "node:net";
import type { SecureContextOptions } from "node:tls";
import { validate } from "../../cluster-error.ts";
import type { Log } from "../../supervisor/log.ts";
import { clientError, problem, responseToError, sendAnswer, sendProblem } from "./answers.ts";
import { trackConnections } from "./connections.ts";
import { forwardingOf } from "./forwarded-route.ts";
import { traceRequests } from "./request-tracing.ts";
import { REQUEST_TIMEOUT_MS, RESPONSE_GRACE_MS } from "./service-protocol.ts";
import { ajv, describeSchemaErrors } from "./schemas.ts";

/** Options for `createProblemServer` and `Api`. */
export interface ServerOptions {
  /**
   * Receives unexpected exceptions of routes, with their stacks.
   *
   * @default the logger of `setLogger`, or else standard error
   */
  readonly log?: Pick<Log, "error"> | undefined;
  /**
   * The time that a request may take. An `Api` responds to a slower call over the transport with
   * 504. A closing server waits a second longer, and then closes its connections.
   *
   * @default no limit for an `Api`, and 7_000 for a server
   */
  readonly requestTimeoutMs?: number | undefined;
}

export const SERVER_RULES: OptionRules<ServerOptions> = {
  log: is.object("a Log", ["error"]),
  requestTimeoutMs: is.integer({ min: 1 }),
};

const MAX_BODY_BYTES = 64 * 1_024;
/** A URL in an error response is truncated to this length. */
const MAX_SHOWN_CHARACTERS = 100;
/** Statuses for the error codes of Node's HTTP parser. All other codes give 400. */
const PARSER_STATUSES: Readonly<Record<string, number>> = {
  HPE_HEADER_OVERFLOW: 431,
  ERR_HTTP_REQUEST_TIMEOUT: 408,
};

/**
 * Creates a Fastify server that reports every error as a problem document and ignores a trailing
 * slash. The caller adds routes and calls `listen`.
 *
 * @param tls If given, the server uses HTTPS.
 */
export function createProblemServer(
  tls?: SecureContextOptions,
  options: ServerOptions = {},
): FastifyInstance {
  const { log, requestTimeoutMs = REQUEST_TIMEOUT_MS } = validate.options(
    "createProblemServer",
    options,
    SERVER_RULES,
  );
  const routes = new RouteTable();
  const sendError = (
    error: unknown,
    request: FastifyRequest,
    reply: FastifyReply,
  ): FastifyReply => {
    if (error === request.raw.errored) return sendProblem(reply, 400, "the upload was interrupted");
    const { url = "(no route)", config } = request.routeOptions;
    const isReadOnly = Reflect.get(Object(config), "isReadOnly") === true;
    return sendAnswer(
      reply,
      responseToError(error, { method: request.method, url, isReadOnly, log }),
    );
  };
  const server: FastifyInstance = fastify({
    ...(tls && { https: tls as object }),
    bodyLimit: MAX_BODY_BYTES,
    routerOptions: { maxParamLength: 256 },
    rewriteUrl: ({ url = "/" }) => routes.withoutTrailingSlash(url),
    frameworkErrors: (error, request, reply) =>
      void sendError(error, request as FastifyRequest, reply as FastifyReply),
    clientErrorHandler: rejectMalformed,
    return503OnClosing: false,
  });
  const endConnections = trackConnections(server.server);
  server.addHook("preClose", async () => endConnections(requestTimeoutMs + RESPONSE_GRACE_MS));
  server.addHook("onRoute", ({ method, url }) => routes.add([method].flat(), url));
  server.setValidatorCompiler(({ schema }) => ajv.compile(schema));
  server.setSchemaErrorFormatter(
    (errors, part) =>
      new Error(describeSchemaErrors(errors as never, part === "querystring" ? "query" : part)),
  );
  server.setErrorHandler(sendError);
  traceRequests(server);
  handleUnknownRoutes(server, routes);
  rejectOtherEncodings(server);
  return server;
}

/** The methods that a server supports for each path. */
class RouteTable {
  readonly #routes: { readonly methods: readonly string[]; readonly pattern: RegExp }[] = [];

  add(methods: readonly string[], url: string): void {
    const source = url
      .replaceAll(/:\w+(\(.*?\))?/g, ":")
      .replaceAll(/[$()+.?[\\\]^{|}]/g, "\\$&")
      .replaceAll("*", ".*")
      .replaceAll(":", "[^/]+");
    this.#routes.push({ methods, pattern: new RegExp(`^${source}$`) });
  }

  methodsOf(url: string): readonly string[] {
    const [path = ""] = url.split("?", 1);
    const matching = this.#routes.filter(({ pattern }) => pattern.test(path));
    return [...new Set(matching.flatMap(({ methods }) => methods))];
  }

  /** Unlike Fastify's `ignoreTrailingSlash`, this still allows separate routes `/a` and `/a/`. */
  withoutTrailingSlash(url: string): string {
    const trimmed = url.replace(/^([^?]+)\/(?=\?|$)/, "$1");
    if (trimmed === url || this.methodsOf(url).length > 0) return url;
    return this.methodsOf(trimmed).length > 0 ? trimmed : url;
  }
}

/** Responds 404 for an unknown path. A known path gets 405 with `Allow`, or 204 for OPTIONS. */
function handleUnknownRoutes(server: FastifyInstance, routes: RouteTable): void {
  // Fastify calls no handler for methods that it does not know.
  for (const method of METHODS) {
    if (!server.supportedMethods.includes(method)) server.addHttpMethod(method, { hasBody: true });
  }
  server.setNotFoundHandler((request, reply) => {
    const { method, url } = request;
    const allowed = routes.methodsOf(url);
    const isLong = url.length > MAX_SHOWN_CHARACTERS;
    const shown = isLong ? `${url.slice(0, MAX_SHOWN_CHARACTERS)}…` : url;
    // The table ignores constraints on parameters, so it can match where the router does not.
    if (allowed.length === 0 || allowed.includes(method)) {
      return sendProblem(reply, 404, `route not found: ${method} ${shown}`);
    }
    const allow = [...allowed, "OPTIONS"].join(", ");
    void reply.header("allow", allow);
    if (method === "OPTIONS") return reply.code(204).send();
    return sendProblem(reply, 405, `${method} is not allowed for ${shown}; use ${allow}`);
  });
}

/** Rejects bodies that are compressed or not UTF-8, which would otherwise be misread. */
function rejectOtherEncodings(server: FastifyInstance): void {
  server.addHook("onRequest", (request, reply, done) => {
    const { "content-encoding": encoding = "identity" } = request.headers;
    if (encoding.toLowerCase() === "identity" || forwardingOf(request)?.isRaw) return done();
    void reply.header("accept-encoding", "identity");
    sendProblem(
      reply,
      415,
      `Content-Encoding ${encoding} is not supported; send the body uncompressed`,
    );
  });
  const parse = server.getDefaultJsonParser("error", "error");
  server.addContentTypeParser<Buffer>(
    "application/json",
    { parseAs: "buffer" },
    (request, body, done) => {
      if (isUtf8(body)) return parse(request, body.toString(), done);
      done(clientError("the body is not valid UTF-8"));
    },
  );
}

/**
 * Handles input that cannot be parsed as HTTP. There is no reply object, so the error response is
 * written directly to the socket.
 */
function rejectMalformed(error: Error & { readonly code?: string }, socket: Socket): void {
  if (error.code === "ECONNRESET" || !socket.writable) return void socket.destroy();
  const status = PARSER_STATUSES[error.code ?? ""] ?? 400;
  const { body } = problem(status, `malformed HTTP request: ${error.message}`);
  socket.end(
    `HTTP/1.1 ${status} ${STATUS_CODES[status]}\r\ncontent-type: application/problem+json\r\n` +
      `content-length: ${Buffer.byteLength(body)}\r\nconnection: close\r\n\r\n${body}`,
  );
}

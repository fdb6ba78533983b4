import { Ajv, type ErrorObject } from "ajv";
import fastify, {
  type FastifyError,
  type FastifyInstance,
  type FastifyReply,
  type FastifyRequest,
} from "fastify";
import { isUtf8 } from "node:buffer";
import { createHash } from "node:crypto";
import { METHODS, STATUS_CODES } from "node:http";
import type { Socket } from "node:net";
import type { SecureContextOptions } from "node:tls";
import { promisify } from "node:util";
import { gzip } from "node:zlib";
import { failed, problem, sendAnswer, sendProblem } from "./answers.ts";

/**
 * Takes what is sent as it is: nothing is converted, filled in or left out.
 *
 * @internal
 */
export const ajv: Ajv = new Ajv();

/** What the first error says of `subject`, such as `body.items must be array`. */
export function inWords(errors: readonly ErrorObject[], subject: string): string {
  const [first] = errors;
  if (!first) return `${subject} is not as it should be`;
  const extra =
    first.keyword === "additionalProperties" ? `: ${first.params["additionalProperty"]}` : "";
  return `${subject}${first.instancePath.replaceAll("/", ".")} ${first.message}${extra}`;
}

const MAX_BODY_BYTES = 64 * 1_024;
/** Of a path that is not known: an answer need not repeat all of it. */
const SHOWN_CHARACTERS = 100;
/** What Node says of requests that it could not read. All others are 400. */
const UNREADABLE: Readonly<Record<string, number>> = {
  HPE_HEADER_OVERFLOW: 431,
  ERR_HTTP_REQUEST_TIMEOUT: 408,
};

/**
 * An HTTP server whose every failure is a problem document; the caller adds routes and listens.
 *
 * @param tls with it, it is a server of https
 */
export function createProblemServer(tls?: SecureContextOptions): FastifyInstance {
  const server: FastifyInstance = fastify({
    ...(tls && { https: tls as object }),
    bodyLimit: MAX_BODY_BYTES,
    routerOptions: { maxParamLength: 256 },
    frameworkErrors: (error, _request, reply) =>
      void sendAnswer(reply as FastifyReply, failed(error)),
    clientErrorHandler: refuseUnreadable,
  });
  server.setValidatorCompiler(({ schema }) => ajv.compile(schema));
  server.setSchemaErrorFormatter((errors, part) => new Error(inWords(errors as never, part)));
  server.setErrorHandler<FastifyError>((error, _request, reply) =>
    sendAnswer(reply, failed(error)),
  );
  answerOtherMethods(server);
  refuseOtherEncodings(server);
  return server;
}

/** A known path with another method is 405 with `Allow`, or 204 for OPTIONS; all else is 404. */
function answerOtherMethods(server: FastifyInstance): void {
  const routes: { readonly method: string; readonly path: RegExp }[] = [];
  server.addHook("onRoute", ({ method, url }) => {
    const path = new RegExp(`^${url.replaceAll(/:\w+/g, "[^/]+")}/?$`);
    for (const each of [method].flat()) routes.push({ method: each, path });
  });
  // Those that Fastify does not know reach no handler otherwise.
  for (const method of METHODS) {
    if (!server.supportedMethods.includes(method)) server.addHttpMethod(method, { hasBody: true });
  }
  server.setNotFoundHandler((request, reply) => {
    const { method, url } = request;
    const [path = ""] = url.split("?");
    const allowed = new Set(
      routes.filter((route) => route.path.test(path)).map((each) => each.method),
    );
    const shown = url.length > SHOWN_CHARACTERS ? `${url.slice(0, SHOWN_CHARACTERS)}…` : url;
    if (allowed.size === 0) return sendProblem(reply, 404, `there is no ${method} ${shown}`);
    const allow = [...allowed, "OPTIONS"].join(", ");
    void reply.header("allow", allow);
    if (method === "OPTIONS") return reply.code(204).send();
    return sendProblem(reply, 405, `${method} is not for ${shown}, which has ${allow}`);
  });
}

/** A body must be JSON in UTF-8, uncompressed: in any other it would be read as something that was not sent. */
function refuseOtherEncodings(server: FastifyInstance): void {
  server.addHook("onRequest", (request, reply, done) => {
    const { "content-encoding": encoding = "identity" } = request.headers;
    if (encoding.toLowerCase() === "identity") return done();
    void reply.header("accept-encoding", "identity");
    sendProblem(reply, 415, `a body must not be encoded: this one is said to be ${encoding}`);
  });
  const parse = server.getDefaultJsonParser("error", "error");
  server.addContentTypeParser<Buffer>(
    "application/json",
    { parseAs: "buffer" },
    (request, body, done) => {
      if (isUtf8(body)) return parse(request, body.toString(), done);
      done(Object.assign(new Error("the body is not valid UTF-8"), { statusCode: 400 }));
    },
  );
}

/** What came is no request that has an answer of its own: so none is made of it. */
function refuseUnreadable(error: Error & { readonly code?: string }, socket: Socket): void {
  if (error.code === "ECONNRESET" || !socket.writable) return void socket.destroy();
  const status = UNREADABLE[error.code ?? ""] ?? 400;
  const { body } = problem(status, `the request cannot be read: ${error.message}`);
  socket.end(
    `HTTP/1.1 ${status} ${STATUS_CODES[status]}\r\ncontent-type: application/problem+json\r\n` +
      `content-length: ${Buffer.byteLength(body)}\r\nconnection: close\r\n\r\n${body}`,
  );
}

const zip = promisify(gzip);
/** Shorter ones would hardly become smaller. */
const MIN_ZIPPED_BYTES = 1_024;
const ACCEPTS_GZIP = /(^|,)\s*(gzip|\*)\s*(;\s*q=(1|0?\.\d*[1-9]\d*)[^,]*)?\s*(,|$)/i;

/**
 * What a read is answered has an `ETag`, so that it need not be sent again while it is the same, and is
 * compressed for those who want that.
 */
export function negotiateReads(server: FastifyInstance): void {
  server.addHook("onSend", (request, reply, payload: unknown, done) => {
    const isRead = request.method === "GET" || request.method === "HEAD";
    if (!isRead || reply.statusCode !== 200 || !isBytes(payload)) return done(null, payload);
    negotiated(request, reply, payload).then((sent) => done(null, sent), done);
  });
}

async function negotiated(
  { headers }: FastifyRequest,
  reply: FastifyReply,
  payload: string | Uint8Array,
): Promise<unknown> {
  // Weak: the compressed one is another row of bytes.
  const tag = `W/"${createHash("sha1").update(payload).digest("base64url")}"`;
  void reply.header("etag", tag);
  if (isSame(headers["if-none-match"], tag)) {
    void reply.code(304).removeHeader("content-type");
    return null;
  }
  if (Buffer.byteLength(payload) < MIN_ZIPPED_BYTES) return payload;
  const vary = reply.getHeader("vary");
  void reply.header("vary", [vary, "accept-encoding"].filter(Boolean).join(", "));
  const { "accept-encoding": accepted } = headers;
  if (typeof accepted !== "string" || !ACCEPTS_GZIP.test(accepted)) return payload;
  void reply.header("content-encoding", "gzip").removeHeader("content-length");
  return zip(payload);
}

function isBytes(payload: unknown): payload is string | Uint8Array {
  return typeof payload === "string" || payload instanceof Uint8Array;
}

/** Weakly compared, as RFC 9110 has it for this field. */
function isSame(wanted: string | undefined, tag: string): boolean {
  const tags = wanted?.split(",").map((each) => each.trim().replace(/^W\//, "")) ?? [];
  return tags.includes("*") || tags.includes(tag.slice(2));
}

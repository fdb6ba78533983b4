import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";
import { createHash } from "node:crypto";
import { promisify } from "node:util";
import { gzip } from "node:zlib";

const zip = promisify(gzip);
/** Compressing a smaller body saves too little. */
const MIN_ZIPPED_BYTES = 1_024;
const ACCEPTS_GZIP = /(^|,)\s*(gzip|\*)\s*(;\s*q=(1|0?\.\d*[1-9]\d*)[^,]*)?\s*(,|$)/i;

/**
 * Adds an `ETag` to successful reads that have none, responds 304 to a matching `If-None-Match`,
 * and compresses responses for clients that accept gzip.
 */
export function negotiateReads(server: FastifyInstance): void {
  server.addHook("onSend", (request, reply, payload: unknown, done) => {
    const isRead = request.method === "GET" || request.method === "HEAD";
    if (!isRead || reply.statusCode !== 200 || !isBytes(payload)) return done(null, payload);
    negotiate(request, reply, payload).then((sent) => done(null, sent), done);
  });
}

async function negotiate(
  { headers }: FastifyRequest,
  reply: FastifyReply,
  payload: string | Uint8Array,
): Promise<unknown> {
  const own = reply.getHeader("etag");
  // A generated tag is weak, because it also stands for the compressed body.
  const tag = String(own ?? `W/"${createHash("sha1").update(payload).digest("base64url")}"`);
  void reply.header("etag", tag);
  if (matchesTag(headers["if-none-match"], tag)) {
    void reply.code(304).removeHeader("content-type");
    return null;
  }
  // A strong tag identifies the exact bytes, so they must not be compressed.
  if (!tag.startsWith("W/") || Buffer.byteLength(payload) < MIN_ZIPPED_BYTES) return payload;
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

/** Uses the weak comparison that RFC 9110 specifies for `If-None-Match`. */
function matchesTag(ifNoneMatch: string | undefined, tag: string): boolean {
  const tags = ifNoneMatch?.split(",").map((each) => each.trim().replace(/^W\//, "")) ?? [];
  return tags.includes("*") || tags.includes(tag.replace(/^W\//, ""));
}

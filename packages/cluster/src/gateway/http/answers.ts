import { KvError } from "@quorate/kv";
import type { FastifyReply } from "fastify";
import { STATUS_CODES } from "node:http";
import { ClusterError } from "../../cluster-error.ts";

export interface ApiAnswer {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  /** JSON. */
  readonly body: string | Uint8Array;
  /** For how many milliseconds the other process worked on it; of its own answers a process does not tell. */
  readonly workedMs?: number;
}

/** What went wrong, for programs. Source: RFC 9457. */
export interface Problem {
  readonly status: number;
  readonly title: string;
  readonly detail: string;
  /** Members of this kind of problem alone. */
  readonly [extension: string]: unknown;
}

const JSON_TYPE = { "content-type": "application/json; charset=utf-8" };
const PROBLEM_TYPE = { "content-type": "application/problem+json" };
/** Seconds after which a cluster without a leader usually has one. */
const RETRY_AFTER = { "retry-after": "1" };
/** Of the caller's doing. */
const BAD_REQUESTS = ["invalid-option", "bad-input"];

export function answered(
  status: number,
  value: unknown,
  headers: Readonly<Record<string, string>> = {},
): ApiAnswer {
  return { status, headers: { ...JSON_TYPE, ...headers }, body: JSON.stringify(value) };
}

export function problem(
  status: number,
  detail: string,
  extensions: Readonly<Record<string, unknown>> = {},
): ApiAnswer & { readonly body: string } {
  const title = STATUS_CODES[status] ?? "Error";
  const document: Problem = { status, title, detail, ...extensions };
  const headers = status === 503 ? { ...PROBLEM_TYPE, ...RETRY_AFTER } : PROBLEM_TYPE;
  return { status, headers, body: JSON.stringify(document) };
}

/** What a caller is told of an error: all of it if it is of the caller's doing, or of a cluster that cannot answer. */
export function failed(
  error: Error & { readonly statusCode?: number; readonly code?: string },
): ApiAnswer {
  // All stores say so when nobody answers.
  if (error instanceof KvError || error.code === "unavailable") {
    return problem(503, `the cluster cannot answer now: ${error.message}; nothing was changed`);
  }
  if (error instanceof ClusterError) {
    return problem(BAD_REQUESTS.includes(error.code) ? 400 : 503, error.message);
  }
  const { statusCode = 500 } = error;
  if (statusCode < 500) return problem(statusCode, error.message);
  process.emitWarning(error); // a fault of this program, whose details are none of the caller's
  return problem(500, "the server failed");
}

/** @internal */
export function sendAnswer(
  reply: FastifyReply,
  { status, headers, body }: ApiAnswer,
): FastifyReply {
  return reply.code(status).headers(headers).send(body);
}

/** @internal */
export function sendProblem(
  reply: FastifyReply,
  status: number,
  detail: string,
  extensions: Readonly<Record<string, unknown>> = {},
): FastifyReply {
  return sendAnswer(reply, problem(status, detail, extensions));
}

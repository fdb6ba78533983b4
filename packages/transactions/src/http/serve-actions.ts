import type { IncomingMessage, RequestListener } from "node:http";
import { describeValue, is, messageOf } from "@quorate/runtime/options/internal";
import { reasonOf } from "../failure-reason.ts";
import type { Verdict } from "../core/coordinator.ts";
import { isCall, isConflict, type Participant, type PreparedBranch } from "../participant.ts";
import { decodeParsedValue, decodeValue, encodeValue } from "../stored-value.ts";
import { validate } from "../transactions-error.ts";
import { MAX_REQUEST_BYTES, readText, type Reply, TRY_FAILED } from "./protocol.ts";

interface TryRequest {
  readonly branch: string;
  readonly action: string;
  readonly input: unknown;
}

interface FinishRequest {
  readonly branch: string;
  readonly as: Verdict;
}

interface WithActions {
  readonly try: (name: never, input: never) => Promise<unknown>;
}

const PARTICIPANT = is.object("a participant with actions, such as postgres(pool, actions)", [
  "check",
  "begin",
  "handle",
  "finish",
  "inDoubt",
]);
const MAX_BRANCH_CHARACTERS = 150;

/** A failure with its own HTTP status. Any other error results in 500. */
class StatusError extends Error {
  readonly status: number;
  readonly canRetry: boolean;

  constructor(status: number, message: string, canRetry = false) {
    super(message);
    this.status = status;
    this.canRetry = canRetry;
  }
}

/**
 * Returns a request listener that offers a participant's actions to other services, which use them
 * through `http(url)`. It works with `node:http` and Express, before or after a body parser.
 *
 * It does not authenticate, and any caller can confirm and cancel, so put it behind your own access
 * check. Requests from web pages are rejected.
 *
 * @param participant For example `postgres(pool, actions)`.
 * @throws {TransactionsError} `invalid-option`.
 */
export function serveActions(participant: Participant<WithActions>): RequestListener {
  validate.argument("participant", participant, PARTICIPANT);
  let checked: Promise<void> | undefined;
  const checkOnce = (): Promise<void> =>
    (checked ??= participant.check().catch((error: unknown) => {
      checked = undefined;
      throw error;
    }));

  const handle = async (request: IncomingMessage, signal: AbortSignal): Promise<string> => {
    rejectBrowsers(request);
    if (request.method === "GET") {
      await checkOnce();
      return JSON.stringify({ result: await listActions(participant, request) });
    }
    if (request.method !== "POST") {
      throw new StatusError(405, `the method ${request.method} is not allowed; use GET or POST`);
    }
    const call = toRequest(await readBody(request));
    await checkOnce();
    if ("action" in call) return tryAction(participant, call, signal);
    await participant.finish(call.branch, call.as);
    return JSON.stringify({ result: null });
  };

  return (request, response) => {
    // A `try` whose caller has disconnected would only be cancelled, so it is abandoned.
    const closed = new AbortController();
    response.once("close", () => closed.abort(new Error("the caller has disconnected")));
    const respond = (status: number, body: string): void => {
      // Other middleware, such as a timeout, may have responded in the meantime.
      if (response.headersSent) return;
      const headers = { "content-type": "application/json", "cache-control": "no-store" };
      response.writeHead(status, status === 405 ? { ...headers, allow: "GET, POST" } : headers);
      response.end(body);
    };
    handle(request, closed.signal)
      .then(
        (body) => respond(200, body),
        (error: unknown) => {
          const known = error instanceof StatusError ? error : undefined;
          const reply: Reply = {
            title: reasonOf(error),
            ...(known?.canRetry && { code: "conflict" }),
          };
          respond(known?.status ?? 500, JSON.stringify(reply));
        },
      )
      .catch(() => response.destroy());
  };
}

/**
 * Rejects requests from web pages. Any page can make a browser post to a loopback or internal
 * address. Browsers add `Origin` to every POST and pages cannot remove it, while `fetch` in Node.js
 * sends neither header.
 */
function rejectBrowsers({ headers }: IncomingMessage): void {
  if (headers.origin === undefined && (headers["sec-fetch-site"] ?? "none") === "none") return;
  const message = "requests from web pages are not allowed; remove Origin and Sec-Fetch-Site";
  throw new StatusError(403, message);
}

async function listActions(
  participant: Participant<WithActions>,
  { url = "" }: IncomingMessage,
): Promise<readonly PreparedBranch[]> {
  const prefix = new URL(url, "http://localhost").searchParams.get("prefix") ?? "quorate/";
  return (await participant.inDoubt(prefix)).filter(({ name }) => isCall(name));
}

/** Returns the response body. If the result cannot be encoded, the caller cancels the `try`. */
async function tryAction(
  participant: Participant<WithActions>,
  { branch: name, action, input }: TryRequest,
  signal: AbortSignal,
): Promise<string> {
  const branch = await participant.begin(name, undefined, signal);
  try {
    const handle = participant.handle((work) => work(branch));
    const result = await handle.try(action as never, input as never);
    const reply: Reply = result === undefined ? { result: null, isUndefined: true } : { result };
    return encodeValue(reply, `the response of the action ${describeValue(action)}`);
  } catch (error) {
    throw new StatusError(TRY_FAILED, reasonOf(error), isConflict(error, { participant }));
  }
}

/** Reads and decodes the body, or takes it from a body parser that has consumed the stream. */
async function readBody(request: IncomingMessage & { readonly body?: unknown }): Promise<unknown> {
  const tooLarge = (): Error =>
    new StatusError(413, `the request is larger than the limit of ${MAX_REQUEST_BYTES} bytes`);
  if (Number(request.headers["content-length"]) > MAX_REQUEST_BYTES) throw tooLarge();
  const body = request.readableEnded
    ? (request.body ?? "")
    : await readText(request, MAX_REQUEST_BYTES);
  if (body === undefined) throw tooLarge();
  try {
    if (typeof body === "string" || Buffer.isBuffer(body)) return decodeValue(body.toString());
    return decodeParsedValue(body);
  } catch (error) {
    const message = error instanceof SyntaxError ? "the body is not JSON" : messageOf(error);
    throw new StatusError(400, message);
  }
}

function toRequest(body: unknown): TryRequest | FinishRequest {
  const { branch, action, input, as } = (body ?? {}) as Record<string, unknown>;
  if (typeof branch !== "string" || branch.length > MAX_BRANCH_CHARACTERS || !isCall(branch)) {
    const expected = `the name of an action's branch, of up to ${MAX_BRANCH_CHARACTERS} characters`;
    throw new StatusError(400, `"branch" must be ${expected}, not ${describeValue(branch)}`);
  }
  if (as === "commit" || as === "abort") return { branch, as };
  if (as === undefined && typeof action === "string") return { branch, action, input };
  throw new StatusError(400, 'the body needs a string "action", or "as" with "commit" or "abort"');
}

import { systemClock, withTimeout } from "@quorate/runtime";
import {
  describeValue,
  is,
  messageOf,
  type OptionRules,
  secret,
} from "@quorate/runtime/options/internal";
import { type ActionHandle, type Actions, actionsIn, CallBranch } from "../calls.ts";
import type { Verdict } from "../core/coordinator.ts";
import { isCall, type Participant, type PreparedBranch } from "../participant.ts";
import { decodeValue, encodeValue } from "../stored-value.ts";
import { TransactionsError, validate } from "../transactions-error.ts";
import { MAX_REQUEST_BYTES, readText, type Reply, TRY_FAILED } from "./protocol.ts";

/** Options for `http`. */
export interface HttpOptions {
  /** Headers for every request, such as `authorization`. They never appear in error messages. */
  readonly headers?: Readonly<Record<string, string>>;
  /**
   * Timeout for one request, including its response body, in ms.
   *
   * @default 10_000
   */
  readonly timeoutMs?: number;
}

const RULES: OptionRules<HttpOptions> = {
  headers: secret({ expected: "an object of valid header names and values", accepts: areHeaders }),
  timeoutMs: is.positiveNumber,
};
const SERVICE_URL = secret({
  expected: "an http or https URL without credentials (pass those in headers.authorization)",
  accepts: isServiceUrl,
});
/**
 * Size limit of a response. It fits the largest result, and a list of about half a million branches
 * in doubt.
 */
const MAX_RESPONSE_BYTES = 64 * 1_048_576;
/** A service's error message is truncated to this length. */
const MAX_TITLE_CHARACTERS = 2_000;

/**
 * Creates a participant for a service that offers its actions with `serveActions`. Pass the
 * service's `typeof actions` as the type argument.
 *
 * A `try` rejects with a `TransactionsError`: `refused` if the action threw, `conflict` if it can
 * be retried, and `unavailable` if there was no valid response. Redirects are not followed.
 * An input that cannot be stored, or a request above 1 MiB, is `invalid-option`. A result may have
 * up to 16 MiB, and the action is cancelled if its result cannot be sent.
 *
 * @param url The service's endpoint, such as `https://stock.internal/transactions`.
 * @throws {TransactionsError} `invalid-option`.
 */
export function http<Served extends Actions>(
  url: string | URL,
  options?: HttpOptions,
): Participant<ActionHandle<Served>> {
  validate.argument("url", url, SERVICE_URL);
  const client = new ServiceClient(new URL(url), validate.options("http", options, RULES));
  return {
    check: async () => void (await client.inDoubt("quorate/")),
    begin: async (branch, _isLast, signal) =>
      new CallBranch(
        (action, input) => client.try(branch, action, input, signal),
        () => client.finish(branch, "abort"),
      ),
    handle: actionsIn<Served>,
    finish: (branch, as) => client.finish(branch, as),
    inDoubt: (prefix) => client.inDoubt(prefix),
  };
}

/**
 * Sends requests to a service. Error messages show only the URL's origin, because its path and
 * query may contain a token.
 */
class ServiceClient {
  readonly #url: URL;
  readonly #options: HttpOptions;

  constructor(url: URL, options: HttpOptions) {
    this.#url = url;
    this.#options = options;
  }

  async try(
    branch: string,
    action: string,
    input: unknown,
    signal?: AbortSignal,
  ): Promise<unknown> {
    const name = `the request for the action ${describeValue(action)}`;
    const body = encodeValue({ branch, action, input }, name);
    const bytes = Buffer.byteLength(body);
    if (bytes > MAX_REQUEST_BYTES) {
      const message = `${name} has ${bytes} bytes; the limit is ${MAX_REQUEST_BYTES} bytes`;
      throw new TransactionsError("invalid-option", message);
    }
    return this.#request(this.#url, body, signal);
  }

  async finish(branch: string, as: Verdict): Promise<void> {
    await this.#request(this.#url, JSON.stringify({ branch, as }));
  }

  async inDoubt(prefix: string): Promise<readonly PreparedBranch[]> {
    const url = new URL(this.#url);
    url.searchParams.set("prefix", prefix);
    const branches = await this.#request(url);
    if (!Array.isArray(branches) || !branches.every(isActionBranch)) {
      throw this.#unavailable("sent an invalid list of branches; does it run serveActions?");
    }
    // A proxy that drops the query must not make us recover the branches of other coordinators.
    return branches.filter(({ name }) => name.startsWith(prefix));
  }

  /** Sends a POST if there is a body, and otherwise a GET. Returns the result. */
  async #request(url: URL, body?: string, signal?: AbortSignal): Promise<unknown> {
    const { status, text } = await this.#exchange(url, body, signal);
    if (text === undefined) throw this.#unavailable(`sent more than ${MAX_RESPONSE_BYTES} bytes`);
    const { result, isUndefined, title, code } = parseReply(text);
    if (status >= 200 && status < 300 && result !== undefined) {
      return isUndefined ? undefined : result;
    }
    if (typeof title !== "string") {
      throw this.#unavailable(`responded with status ${status}, but not as serveActions does`);
    }
    const reason = title.slice(0, MAX_TITLE_CHARACTERS);
    if (status !== TRY_FAILED)
      throw this.#unavailable(`responded with status ${status}: ${reason}`);
    const message = `${this.#url.origin} rejected the action: ${reason}`;
    throw new TransactionsError(code === "conflict" ? "conflict" : "refused", message);
  }

  async #exchange(
    url: URL,
    body: string | undefined,
    signal: AbortSignal | undefined,
  ): Promise<{ status: number; text: string | undefined }> {
    const { headers: given = {}, timeoutMs = 10_000 } = this.#options;
    // The application may have replaced a token since the options were validated.
    validate.argument("headers", given, RULES.headers);
    const headers = new Headers(given);
    if (body !== undefined) headers.set("content-type", "application/json");
    const controller = new AbortController();
    const abort = (): void => controller.abort(signal?.reason);
    if (signal?.aborted) abort();
    signal?.addEventListener("abort", abort);
    try {
      return await withTimeout(systemClock, timeoutMs, controller, async () => {
        const response = await fetch(url, {
          ...(body !== undefined && { method: "POST", body }),
          headers,
          redirect: "error",
          signal: controller.signal,
        });
        const text = response.body ? await readText(response.body, MAX_RESPONSE_BYTES) : "";
        return { status: response.status, text };
      });
    } catch (cause) {
      const message = `no response from ${url.origin}: ${describeNetworkError(cause)}`;
      throw new TransactionsError("unavailable", message, { cause });
    } finally {
      signal?.removeEventListener("abort", abort);
    }
  }

  #unavailable(problem: string): TransactionsError {
    return new TransactionsError("unavailable", `${this.#url.origin} ${problem}`);
  }
}

/** Returns an empty reply if the text is invalid. */
function parseReply(text: string): Reply {
  try {
    return decodeValue(text) ?? {};
  } catch {
    return {};
  }
}

/** `fetch` puts the reason in `cause`, with one error per address if the host has several. */
function describeNetworkError(error: unknown): string {
  const reason = (error as Partial<Error> | null | undefined)?.cause ?? error;
  return messageOf(reason instanceof AggregateError ? reason.errors[0] : reason);
}

function isActionBranch(value: unknown): value is PreparedBranch {
  const { name, ageMs } = (value ?? {}) as Partial<PreparedBranch>;
  return typeof name === "string" && isCall(name) && Number.isFinite(ageMs);
}

function isServiceUrl(value: unknown): boolean {
  if (!URL.canParse(value as string)) return false;
  const { protocol, username, password } = new URL(value as string);
  return (protocol === "http:" || protocol === "https:") && username === "" && password === "";
}

/** The error of `Headers` is discarded because it quotes the invalid value. */
function areHeaders(value: unknown): boolean {
  try {
    return Boolean(new Headers(value as Record<string, string>));
  } catch {
    return false;
  }
}

import {
  History,
  type KeyValueInput,
  type KeyValueOutput,
  type Operation,
} from "@quorate/simulation/checker";

/** A `GET` or an overwriting `PUT`. */
export type HttpInput = KeyValueInput & { readonly op: "get" | "put" };

/** `failed` means that the request has had no effect and never will. */
export type HttpOutcome = "done" | "failed" | "unknown";

const NOT_APPLIED = 503;
const INDETERMINATE = [500, 502, 504];
/** Limits the report, because a broken route responds in the same way to every request. */
const MAX_VIOLATIONS = 10;

/** Records HTTP requests as operations of the key-value model, according to their status codes. */
export class HttpHistory {
  /** The number of `PUT` requests with each outcome. */
  readonly puts: Record<HttpOutcome, number> = { done: 0, failed: 0, unknown: 0 };
  /** Responses that a valid request must never get. */
  readonly violations: string[] = [];
  readonly #history: History<KeyValueInput, KeyValueOutput>;
  /** A client whose write is still open continues under a new identity. */
  readonly #incarnations = new Map<string, number>();

  constructor(now: () => number) {
    this.#history = new History({}, { now });
  }

  get operations(): readonly Operation<KeyValueInput, KeyValueOutput>[] {
    return this.#history.operations;
  }

  /** Calls `send` and records the result. A rejection counts as a connection error. */
  async record(
    client: string,
    input: HttpInput,
    send: () => Promise<Response>,
  ): Promise<HttpOutcome> {
    const incarnation = this.#incarnations.get(client) ?? 0;
    const handle = this.#history.invoke(`${client}#${incarnation}`, input);
    const response = await send()
      .then(async (sent) => ({ status: sent.status, ok: sent.ok, text: await sent.text() }))
      .catch(() => undefined);
    const isRead = input.op === "get";
    let outcome: HttpOutcome = isRead || response?.status === NOT_APPLIED ? "failed" : "unknown";
    if (response?.ok) {
      outcome = "done";
      this.#history.complete(handle, isRead ? parseNote(response.text) : undefined);
    } else if (outcome === "failed") this.#history.fail(handle);
    else this.#incarnations.set(client, incarnation + 1);
    if (!isRead) this.puts[outcome]++;
    const isExpected =
      !response || response.ok || [NOT_APPLIED, ...INDETERMINATE].includes(response.status);
    if (!isExpected && this.violations.length < MAX_VIOLATIONS) {
      const request = `${client}: ${input.op} ${input.key}`;
      this.violations.push(`${request} got ${response.status} ${response.text}`);
    }
    return outcome;
  }
}

/** A malformed body becomes a value that no client wrote, so the checker rejects the history. */
function parseNote(text: string): string | null {
  try {
    return JSON.parse(text) as string | null;
  } catch {
    return `malformed: ${text}`;
  }
}

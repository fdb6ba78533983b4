import { html, nothing } from "lit-html";
import { whole } from "./format.js";
import { button, panel, table } from "./parts.js";
import { authorization, tokenField } from "./token.js";

/** @typedef {import("../src/gateway/administration/job-routes.ts").LetterList["letters"]} Letters */

const MAX_TOPICS = 4;
const LETTERS_PER_TOPIC = 5;
const MAX_CHARACTERS = 200;
const TIMEOUT_MS = 15_000;

/** The panel of dead letters. Listing them needs an admin token. */
export class DeadLetters {
  #onChange;
  /** The topics that have dead letters, with their counts. @type {Map<string, number>} */
  #counts = new Map();
  /** @type {Letters} */
  #letters = [];
  #error = "";
  #needsToken = false;
  #loading = new AbortController();

  /** @param {() => void} onChange */
  constructor(onChange) {
    this.#onChange = onChange;
  }

  /**
   * Loads the letters if their counts have changed.
   *
   * @param {import("../src/gateway/administration/page-state.ts").PageState} state
   */
  update({ nodeParts = [] }) {
    const backlog = nodeParts.find(({ name }) => name === "queue")?.backlog;
    if (!backlog) return;
    const rows = backlog.filter(({ deadLetters }) => deadLetters > 0);
    const before = this.#counts;
    this.#counts = new Map(rows.map(({ topic, deadLetters }) => [topic, deadLetters]));
    const isSame = [...this.#counts].every(([topic, count]) => before.get(topic) === count);
    if (!isSame || before.size !== this.#counts.size) void this.#load();
  }

  async #load() {
    this.#loading.abort();
    const { signal } = (this.#loading = new AbortController());
    /** @param {string} topic @returns {Promise<Letters>} */
    const list = async (topic) => {
      const query = new URLSearchParams({ topic, limit: String(LETTERS_PER_TOPIC) });
      const response = await fetch(`/_cluster/jobs/dead?${query.toString()}`, {
        headers: authorization(),
        // With credentials, a 401 would open the browser's login dialog, which grants only `read`.
        credentials: "omit",
        signal: AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT_MS)]),
      });
      this.#needsToken = response.status === 401 || response.status === 403;
      if (this.#needsToken) throw new Error("they need a token with the admin role");
      const { letters, detail = `status ${response.status}` } = await response.json();
      if (!response.ok || !Array.isArray(letters)) throw new Error(detail);
      return letters;
    };
    try {
      const topics = [...this.#counts.keys()].slice(0, MAX_TOPICS);
      this.#letters = (await Promise.all(topics.map(list))).flat();
      this.#error = "";
    } catch (error) {
      if (signal.aborted) return;
      this.#error = /** @type {Error} */ (error).message;
    }
    this.#onChange();
  }

  get panel() {
    if (this.#counts.size === 0) return nothing;
    const total = [...this.#counts.values()].reduce((sum, count) => sum + count);
    const shown = this.#error ? 0 : this.#letters.length;
    const content = html`${this.#error ? this.#notice() : letterTable(this.#letters)}
      <p class="empty">To run one again: <code>jobs dead retry TOPIC ID</code></p>`;
    // A job that is retried and fails again gets a new ID, although the count is the same.
    const note = html`${whole(shown)} of ${whole(total)}
    ${button("Reload", () => void this.#load())}`;
    return panel("Dead letters", content, { note });
  }

  #notice() {
    const field = this.#needsToken ? tokenField(() => void this.#load()) : nothing;
    return html`<p class="notice">The dead letters cannot be listed: ${this.#error}</p>
      ${field}`;
  }
}

/** @param {Letters} letters */
function letterTable(letters) {
  const texts = ["Error", "Value"].map((name) => ({ name, className: "text" }));
  const columns = ["ID", "Topic", "Group", { name: "Attempts", isNumber: true }, ...texts];
  const rows = letters.map(({ id, origin, group, attempts, error, value }) => [
    id,
    origin.topic,
    asText(group),
    whole(attempts),
    asText(error),
    asText(value ?? "null"),
  ]);
  return table(columns, rows, "None is loaded.");
}

/** Shortens text, and escapes the characters that are invisible or reorder it. @param {string} text */
function asText(text) {
  return (text.length > MAX_CHARACTERS ? `${text.slice(0, MAX_CHARACTERS)}…` : text).replaceAll(
    /[\p{Cc}\p{Bidi_Control}]/gu,
    (each) => `\\u${each.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}

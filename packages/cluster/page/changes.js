import { html, nothing } from "lit-html";
import { authorization, tokenField } from "./token.js";

const TIMEOUT_MS = 30_000;
/** An error is shown for this long, unless it asks for a token. */
const ERROR_MS = 30_000;

/** Sends the requests of a control, and prompts for a token if the server requires one. */
export class Changes {
  #onSettled;
  #error = "";
  #needsToken = false;
  #settledMs = 0;
  #pending = 0;

  /** @param {() => void} onSettled Called after each request, whatever its outcome. */
  constructor(onSettled) {
    this.#onSettled = onSettled;
  }

  /**
   * @param {"POST" | "PATCH" | "PUT" | "DELETE"} method
   * @param {string} path
   * @param {object} [body] Sent as JSON
   * @param {string} [action] Names the change in its error, such as "Pause n1".
   */
  async send(method, path, body, action) {
    this.#error = "";
    this.#pending++;
    const headers = {
      ...(body && { "content-type": "application/json" }),
      ...authorization(),
    };
    try {
      // Omit the browser's Basic credentials, which are valid only for reading.
      const credentials = /** @type {const} */ ("omit");
      const request = { method, headers, credentials, signal: AbortSignal.timeout(TIMEOUT_MS) };
      const response = await fetch(
        path,
        body ? { ...request, body: JSON.stringify(body) } : request,
      );
      this.#needsToken = response.status === 401 || response.status === 403;
      // After a server error other than 503, the change may still have been applied.
      const isRejected = response.status < 500 || response.status === 503;
      const outcome = isRejected ? "Nothing was changed" : "The change was not confirmed";
      this.#error = response.ok ? "" : `${outcome}: ${(await response.json()).detail}`;
    } catch {
      this.#error = "The change was not confirmed: the server did not respond.";
    }
    if (this.#error && action) this.#error = `${action}. ${this.#error}`;
    this.#pending--;
    this.#settledMs = performance.now();
    this.#onSettled();
  }

  get isPending() {
    return this.#pending > 0;
  }

  /** Removes the error, unless it asks for a token. */
  dismiss() {
    if (!this.#needsToken) this.#error = "";
  }

  /**
   * The error of the last request, with a token field if one is required. Empty after a success.
   */
  get notice() {
    if (performance.now() - this.#settledMs > ERROR_MS) this.dismiss();
    if (!this.#error) return nothing;
    return html`
      <div class="notice" role="alert">
        <p>${this.#error}</p>
        ${this.#needsToken ? tokenField() : nothing}
      </div>
    `;
  }
}

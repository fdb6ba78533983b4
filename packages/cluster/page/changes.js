import { html, nothing } from "lit-html";
import { authorization, tokenField } from "./token.js";

/** Sends the requests of the page's buttons, and prompts for a token if the server requires one. */
export class Changes {
  #onSettled;
  #error = "";
  #needsToken = false;

  /** @param {() => void} onSettled Called after each request, whatever its outcome. */
  constructor(onSettled) {
    this.#onSettled = onSettled;
  }

  /**
   * @param {"POST" | "PATCH" | "PUT" | "DELETE"} method
   * @param {string} path
   * @param {object} [body] Sent as JSON
   */
  async send(method, path, body) {
    const headers = {
      ...(body && { "content-type": "application/json" }),
      ...authorization(),
    };
    try {
      // Omit the browser's Basic credentials, which are valid only for reading.
      const request = { method, headers, credentials: /** @type {const} */ ("omit") };
      const response = await fetch(
        path,
        body ? { ...request, body: JSON.stringify(body) } : request,
      );
      this.#needsToken = response.status === 401 || response.status === 403;
      // After a server error, the change may still have been applied.
      const outcome =
        response.status < 500 ? "Nothing was changed" : "The change was not confirmed";
      this.#error = response.ok ? "" : `${outcome}: ${(await response.json()).detail}`;
    } catch {
      this.#error = "The change was not confirmed: the server did not respond.";
    }
    this.#onSettled();
  }

  /**
   * The error of the last request, with a token field if one is required. Empty after a success.
   */
  get notice() {
    if (!this.#error) return nothing;
    return html`
      <div class="notice" role="alert">
        <p>${this.#error}</p>
        ${this.#needsToken ? tokenField() : nothing}
      </div>
    `;
  }
}

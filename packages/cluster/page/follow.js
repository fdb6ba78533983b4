import { authorization } from "./token.js";

const POLL_INTERVAL_MS = 1_000;
const TIMEOUT_MS = 10_000;

/**
 * Polls a URL once a second, one request at a time, while the page is visible.
 *
 * @template T
 * @param {() => string} address Returns the URL for the next request.
 * @param {(response: T, time: string) => void} show Called with each response and the server's time.
 * @param {(reason: string) => void} onError Called with a message when a request fails.
 * @param {() => void} [onNoToken] Called when the server requires a token. By default, the browser
 *   prompts for it.
 * @returns {() => void} A function that polls immediately.
 */
export function follow(address, show, onError, onNoToken) {
  let timer = 0;
  let isPolling = false;
  let isPollQueued = false;
  async function poll() {
    clearTimeout(timer);
    isPollQueued = isPolling;
    if (document.hidden || isPolling) return;
    isPolling = true;
    const startMs = performance.now();
    try {
      const response = await fetch(address(), {
        headers: { accept: "application/json", ...authorization() },
        credentials: onNoToken ? "omit" : "same-origin",
        signal: AbortSignal.timeout(TIMEOUT_MS),
      });
      const body = await response.json();
      const time = new Date(response.headers.get("date") ?? Date.now()).toISOString();
      if (response.ok) show(body, time);
      else if (response.status === 401 && onNoToken) onNoToken();
      else onError(body.detail ?? `The server responded with status ${response.status}.`);
    } catch (error) {
      // Log bugs in the page. Any other error means that the server is unreachable.
      const isBug = error instanceof TypeError && !/fetch|network|load/i.test(error.message);
      if (isBug) console.error(error);
      onError("The request failed or timed out.");
    }
    isPolling = false;
    const restMs = Math.max(0, POLL_INTERVAL_MS - (performance.now() - startMs));
    timer = window.setTimeout(pollNow, isPollQueued ? 0 : restMs);
  }
  const pollNow = () => void poll();
  document.addEventListener("visibilitychange", pollNow);
  pollNow();
  return pollNow;
}

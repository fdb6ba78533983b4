/** Request headers in the form that Node.js provides. */
type Headers = Readonly<Record<string, string | readonly string[] | undefined>>;

/**
 * Whether a request comes from the server's own page or from a client that is not a browser. Check
 * it before changing anything, to prevent cross-site request forgery.
 */
export function isFromOwnPage(headers: Headers): boolean {
  const { host, origin, "sec-fetch-site": site = "none" } = headers;
  if (site !== "same-origin" && site !== "none") return false;
  if (origin === undefined) return true;
  if (typeof host !== "string" || typeof origin !== "string" || !URL.canParse(origin)) return false;
  const url = new URL(origin);
  // DNS rebinding can point another site's name at this server, so only addresses are trusted.
  return url.host === host && isAddress(url.hostname);
}

function isAddress(name: string): boolean {
  return name === "localhost" || /^(\d+\.){3}\d+$|^\[[\da-f:.]+\]$/i.test(name);
}

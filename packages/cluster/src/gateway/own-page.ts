/** The headers of a request, as Node has them. */
type Headers = Readonly<Record<string, string | readonly string[] | undefined>>;

/**
 * Whether a request that changes something may come from the server's own page, or from no page at all: a page of
 * another site must not be able to press this one's buttons, whatever name it gives to this machine.
 */
export function isFromOwnPage(headers: Headers): boolean {
  const { host, origin, "sec-fetch-site": site = "none" } = headers;
  if (site !== "same-origin" && site !== "none") return false;
  if (origin === undefined) return true;
  if (typeof host !== "string" || typeof origin !== "string" || !URL.canParse(origin)) return false;
  const url = new URL(origin);
  // Another site's name may be made to lead here; an address cannot.
  return url.host === host && isAddress(url.hostname);
}

function isAddress(name: string): boolean {
  return name === "localhost" || /^(\d+\.){3}\d+$|^\[[\da-f:.]+\]$/i.test(name);
}

import { unescape } from "node:querystring";
import type { Dispatcher } from "undici";
import type { Endpoint } from "../endpoint.ts";
import { ReplaceableHeaders } from "./trace-headers.ts";

/**
 * Adds the credentials in an endpoint's URL to one attempt, with Basic authentication, unless the
 * request has an Authorization header. The headers keep their form, as in `withTraceHeaders`.
 */
export function withCredentials(
  request: Dispatcher.DispatchOptions,
  { url }: Endpoint,
): Dispatcher.DispatchOptions {
  if (!url?.includes("@")) return request;
  const { username, password } = new URL(url);
  const given = request.headers ?? {};
  if (username + password === "" || typeof given !== "object") return request;
  const authorization = `Basic ${Buffer.from(unescape(`${username}:${password}`)).toString("base64")}`;
  if (!(Symbol.iterator in given)) {
    const isSet = Object.entries(given).some(
      ([name, value]) => value !== undefined && name.toLowerCase() === "authorization",
    );
    return isSet ? request : { ...request, headers: { ...given, authorization } };
  }
  const isReplaceable = given instanceof ReplaceableHeaders;
  const list = isReplaceable ? given.list : Array.isArray(given) ? given : [...given].flat();
  if (list.some((name, at) => at % 2 === 0 && String(name).toLowerCase() === "authorization"))
    return request;
  const headers = [...list, "authorization", authorization] as string[];
  return { ...request, headers: isReplaceable ? new ReplaceableHeaders(headers) : headers };
}

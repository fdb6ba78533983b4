import { describeValue } from "@quorate/runtime/options/internal";
import { ClusterError } from "../../cluster-error.ts";

/**
 * Splits a route name such as `GET /orders/:id`. The method is returned in upper case.
 *
 * @throws {ClusterError} `invalid-option`: the name is not a method followed by a path.
 */
export function parseRouteName(name: string): { readonly method: string; readonly url: string } {
  const [, method, url] = /^([A-Za-z-]+) ([/*]\S*)$/.exec(name) ?? [];
  if (method === undefined || url === undefined) {
    const message = `a route must be a method and a path, such as "GET /orders/:id"; got ${describeValue(name)}`;
    throw new ClusterError("invalid-option", message);
  }
  return { method: method.toUpperCase(), url };
}

/** Whether requests with this method only read. */
export function isReadMethod(method: string): boolean {
  return method === "GET" || method === "HEAD" || method === "OPTIONS";
}

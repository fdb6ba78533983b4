import type { ConnectionOptions, SecureContextOptions } from "node:tls";
import { is, type OptionRules, secret } from "@quorate/runtime/options/internal";
import { endpointUrl, tlsServerName } from "../endpoint-origin.ts";
import { LoadBalancerError, validate } from "../load-balancer-error.ts";
import { synchronous } from "../synchronous.ts";
import type { HealthCheck } from "./health-check.ts";

/** The request that an HTTP health check sends, and the statuses that count as healthy. */
export interface HttpCheckOptions {
  /** @default "/" */
  readonly path?: string;
  /** @default "GET" */
  readonly method?: string;
  readonly headers?: Readonly<Record<string, string>>;
  /** TLS options for `https` endpoints, such as `ca`, `cert` and `key`. */
  readonly tls?: SecureContextOptions &
    Pick<ConnectionOptions, "checkServerIdentity" | "rejectUnauthorized" | "servername">;
  /** Must be synchronous: a promise fails the check. @default 200 to 299 */
  readonly isHealthy?: (status: number) => boolean;
}

const RULES: OptionRules<HttpCheckOptions> = {
  path: is.string,
  method: is.nonEmptyString,
  headers: secret(is.object()),
  tls: secret(is.object()),
  isHealthy: is.function,
};

/**
 * Creates a health check that sends an HTTP request and evaluates the status. Each check opens a
 * new connection, to the endpoint's `url` or else to its host and port over plain HTTP.
 *
 * @throws {LoadBalancerError} `invalid-option`
 */
export function httpCheck(options: HttpCheckOptions = {}): HealthCheck {
  // A balancer that received `httpCheck` itself calls it with an endpoint and a signal.
  if (is.abortSignal.accepts(arguments[1])) {
    const message = "httpCheck was used as a check; pass httpCheck() with the parentheses";
    throw new LoadBalancerError("invalid-option", message);
  }
  const checked = validate.options("httpCheck", options, RULES);
  const { path = "/", method = "GET", headers = {}, isHealthy = isSuccess, tls } = checked;
  return async (endpoint, signal) => {
    const status = await new Promise<number>((resolve, reject) => {
      const url = new URL(path, endpointUrl(endpoint));
      // An import of `node:http` would load Node's copy of undici into every user of the balancer.
      const { request: send } =
        url.protocol === "https:"
          ? process.getBuiltinModule("node:https")
          : process.getBuiltinModule("node:http");
      const servername = tlsServerName(url.origin);
      const secure = { ...(servername !== undefined && { servername }), ...tls };
      const requestOptions = { ...secure, method, headers, signal, agent: false };
      const request = send(url, requestOptions, (response) => {
        response.destroy();
        resolve(response.statusCode ?? 0);
      });
      request.on("error", reject);
      request.end();
    });
    if (!synchronous("isHealthy", isHealthy(status))) {
      throw new Error(`the health check returned status ${status}`);
    }
  };
}

function isSuccess(status: number): boolean {
  return status >= 200 && status <= 299;
}

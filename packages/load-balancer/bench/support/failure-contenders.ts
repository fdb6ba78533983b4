// The balancers of the failure benchmark. Each has one configuration for all scenarios. All have the
// same timeout per attempt, retry the same statuses if they can, and keep their default number of
// attempts. None repeats a POST that was sent.
import { BalancedPool, type Dispatcher, interceptors, Pool } from "undici";
import { createLoadBalancer, type LoadBalancerOptions } from "../../src/index.ts";
import { createBalancedDispatcher } from "../../src/undici/index.ts";
import { HEALTH_PATH } from "./faulty-servers.ts";
import { startHaproxyWith } from "./haproxy.ts";
import { startNginxWith } from "./nginx.ts";

const ATTEMPT_TIMEOUT_MS = 400;
const RETRIED_STATUSES = [404, 429, 500, 502, 503, 504];

/** A running balancer, as its caller sees it. */
export interface Balanced {
  readonly dispatcher: Dispatcher;
  stop(): Promise<void>;
}

/** The first `count` servers are preferred. nginx and HAProxy have the others as `backup`. */
export interface Preference {
  readonly by: "zone" | "priority";
  readonly count: number;
}

/** Starts a balancer for the servers on these ports of 127.0.0.1, with a timeout per attempt. */
export type Contender = (
  ports: readonly number[],
  timeoutMs?: number,
  preference?: Preference,
) => Promise<Balanced>;

export function quorate(options: Pick<LoadBalancerOptions, "policy"> = {}): Contender {
  return async (ports, timeoutMs = ATTEMPT_TIMEOUT_MS, preference) => {
    const endpoints = ports.map((port, at) => ({
      id: String(port),
      host: "127.0.0.1",
      port,
      ...(preference?.by === "zone" && { zone: at < preference.count ? "near" : "far" }),
      ...(preference?.by === "priority" && { priority: at < preference.count ? 0 : 1 }),
    }));
    const balancer = createLoadBalancer({
      ...options,
      endpoints,
      ...(preference?.by === "zone" && { localZone: "near" }),
    });
    await balancer.start();
    const settings = {
      attemptTimeoutMs: timeoutMs,
      isFailure: (status: number) => RETRIED_STATUSES.includes(status),
    };
    const dispatcher = createBalancedDispatcher(balancer, {
      origins: ["http://servers"],
      ...settings,
    });
    const stop = async (): Promise<void> => {
      await dispatcher.destroy();
      await balancer.stop();
    };
    return { dispatcher, stop };
  };
}

/**
 * Passive checks with their default values; active ones need the commercial edition. nginx retries
 * a 404, but never counts it against the server, nor any status in response to a POST.
 */
export const nginx: Contender = async (ports, timeoutMs = ATTEMPT_TIMEOUT_MS, preference) =>
  through(
    await startNginxWith(
      (port) => `
  upstream servers {
    ${ports.map((server, at) => `server 127.0.0.1:${server} max_fails=1 fail_timeout=10s${backup(at, preference)};`).join(" ")}
    keepalive 32;
  }
  server {
    listen 127.0.0.1:${port};
    location / {
      proxy_pass http://servers; proxy_http_version 1.1; proxy_set_header Connection "";
      proxy_connect_timeout ${timeoutMs}ms; proxy_read_timeout ${timeoutMs}ms;
      proxy_next_upstream error timeout invalid_header
        ${RETRIED_STATUSES.map((status) => `http_${status}`).join(" ")};
    }
  }`,
    ),
  );

/**
 * Layer 7 retries, and the circuit breaker of HAProxy's documentation with the default error limit.
 * That needs active checks, which no other contender has. HAProxy 2.6 cannot retry a 429.
 */
export const haproxy: Contender = async (ports, timeoutMs = ATTEMPT_TIMEOUT_MS, preference) =>
  through(
    await startHaproxyWith(
      (port) => `
listen servers
  bind 127.0.0.1:${port}
  mode http
  balance roundrobin
  timeout client 30s
  timeout connect ${timeoutMs}ms
  timeout server ${timeoutMs}ms
  timeout check ${timeoutMs}ms
  retries 3
  retry-on all-retryable-errors 404
  option allbackups
  option redispatch 1
  http-request disable-l7-retry if METH_POST
  option httpchk GET ${HEALTH_PATH}
  default-server check inter 1s rise 30 observe layer7 error-limit 10 on-error mark-down
${ports.map((server, at) => `  server s${server} 127.0.0.1:${server}${backup(at, preference)}`).join("\n")}`,
    ),
  );

/** undici checks its timeouts twice a second, so a hung attempt lasts from 0.5 to 1 s. */
export const balancedPool: Contender = async (ports, timeoutMs = ATTEMPT_TIMEOUT_MS) => {
  const pool = new BalancedPool(
    ports.map((port) => `http://127.0.0.1:${port}`),
    { headersTimeout: timeoutMs, bodyTimeout: timeoutMs },
  );
  const retry = interceptors.retry({
    // The default of 500 ms, doubled for each retry, would use up the caller's deadline.
    minTimeout: 10,
    statusCodes: RETRIED_STATUSES,
    errorCodes: [
      "ECONNREFUSED",
      "ECONNRESET",
      "EPIPE",
      "HPE_INVALID_CONSTANT",
      "UND_ERR_HEADERS_TIMEOUT",
      "UND_ERR_SOCKET",
    ],
  });
  return { dispatcher: pool.compose(retry), stop: () => pool.destroy() };
};

function backup(index: number, preference: Preference | undefined): string {
  return preference && index >= preference.count ? " backup" : "";
}

function through(proxy: { readonly port: number; stop(): Promise<void> }): Balanced {
  const dispatcher = new Pool(`http://127.0.0.1:${proxy.port}`);
  const stop = async (): Promise<void> => {
    await dispatcher.destroy();
    await proxy.stop();
  };
  return { dispatcher, stop };
}

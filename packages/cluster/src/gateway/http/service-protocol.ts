/** The paths, headers and timeouts that gateways and services agree on. */

/** The prefix of the dashboard and the admin routes when a service has all other paths. */
export const ADMIN_PATH = "/_cluster";
/** The health check of a `fetch` service. Gateways forward no client request to it. */
export const READY_PATH: string = `${ADMIN_PATH}/ready`;
/** The routes for dead letters. They have the prefix on every gateway. */
export const DEAD_JOBS_PATH: string = `${ADMIN_PATH}/jobs/dead`;

/** Response header that names the instance that handled the request. */
export const SERVED_BY = "quorate-served-by";
/** Response header with the time that a `fetch` handler took. The gateway removes it. */
export const WORKED_MS = "quorate-worked-ms";

/** Default time for a handler. It exceeds a store's 5 s timeout, so that the handler reports that. */
export const REQUEST_TIMEOUT_MS = 7_000;
/**
 * A service enforces the timeout itself, and the gateway waits this much longer. Silence therefore
 * means that the instance is frozen, while a slow handler gives 504 and is not run again.
 */
export const RESPONSE_GRACE_MS = 1_000;

/** Returns a route as it is named on a gateway without `ADMIN_PATH`. */
export function withoutAdminPath(route: string): string {
  return route.startsWith(`${ADMIN_PATH}/`) ? route.slice(ADMIN_PATH.length) : route;
}

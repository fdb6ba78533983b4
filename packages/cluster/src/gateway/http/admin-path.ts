/** The prefix of the dashboard and the admin routes when a service has all other paths. */
export const ADMIN_PATH = "/_cluster";

/** Returns a route as it is named on a gateway without the prefix. */
export function withoutAdminPath(route: string): string {
  return route.startsWith(`${ADMIN_PATH}/`) ? route.slice(ADMIN_PATH.length) : route;
}

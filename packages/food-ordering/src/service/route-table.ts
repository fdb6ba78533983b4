import type { ApiResponse, Route, RouteRequest } from "@quorate/cluster/app";

/** Routes as a cluster declares them, except that their handlers get the parts of the service. */
export type RouteTable<Parts> = Readonly<Record<string, ServiceRoute<Parts>>>;

interface ServiceRoute<Parts> {
  readonly schemas: Partial<Record<"params" | "query" | "headers" | "body", object>>;
  readonly isRepeatable?: boolean;
  readonly handle: (request: RouteRequest, parts: Parts) => Promise<ApiResponse>;
}

/** Converts a table to the `routes` of a service declaration. */
export function bindRoutes<Parts>(
  table: RouteTable<Parts>,
  parts: () => Parts,
): Record<string, Route> {
  return Object.fromEntries(
    Object.entries(table).map(([name, route]): [string, Route] => [
      name,
      { ...route, handle: (request) => route.handle(request, parts()) },
    ]),
  );
}

import { is, type OptionRules } from "@quorate/runtime/options/internal";
import type { FastifyInstance } from "fastify";
import { dashboardFiles, type DashboardOptions } from "../../dashboard.ts";
import { type Drill, DRILLS, type Drills } from "../drills.ts";
import { sendProblem } from "../http/answers.ts";
import type { PageStates } from "./page-state.ts";
import { needs } from "./route-roles.ts";
import { SINGLE_CHANGE } from "./routes.ts";

/** Options for a dashboard with custom panels. */
export interface PageOptions extends Omit<DashboardOptions, "prefix"> {
  /** Returns data for the custom panels. Its fields are added to the dashboard's state. */
  readonly state?: () => Promise<object>;
}

export const PAGE_RULES: OptionRules<PageOptions> = {
  title: is.string,
  directory: is.either(is.object("a file URL", ["toJSON"]), is.string),
  module: is.string,
  path: is.string,
  state: is.function,
};

/** Path of the dashboard's state, and prefix of its files. */
const PAGE = "/dashboard";

const CURSOR = {
  type: "object",
  additionalProperties: false,
  properties: {
    event: { type: "string", pattern: "^\\d{1,15}$", description: "an event id" },
    second: {
      type: "string",
      pattern: "^\\d{1,15}(\\.\\d{1,3})?$",
      description: "a Unix time in seconds",
    },
  },
};
const ONE_PROCESS = {
  type: "object",
  properties: { id: { type: "string" }, drill: { enum: DRILLS } },
};

/**
 * Serves the dashboard at `/` and its state at `GET /dashboard?event=ID&second=TIME`. The state
 * includes only events and traffic newer than the query. The page and its files need no token.
 */
export function pageRoutes(
  gateway: FastifyInstance,
  states: PageStates,
  options: PageOptions = {},
): void {
  gateway.get<{ Querystring: { readonly event?: string; readonly second?: string } }>(
    PAGE,
    needs("read", { schema: { querystring: CURSOR } }),
    ({ query: { event = "0", second = "0" } }, reply) => {
      void reply.header("cache-control", "no-store");
      return states.current({ event: Number(event), second: Number(second) });
    },
  );
  void gateway.register(async (pages) => {
    const { prefix } = pages;
    for (const [path, { headers, body }] of await dashboardFiles({ ...options, prefix })) {
      pages.get(path, needs("none"), (_request, reply) => reply.headers(headers).send(body));
    }
  });
}

/** Adds `POST /processes/:id/:drill` for each of `DRILLS`. */
export function drillRoutes(gateway: FastifyInstance, drills: Drills): void {
  gateway.post<{ Params: { readonly id: string; readonly drill: Drill } }>(
    "/processes/:id/:drill",
    needs("admin", { ...SINGLE_CHANGE, schema: { params: ONE_PROCESS } }),
    ({ params: { id, drill } }, reply) => {
      if (!drills.knows(id)) return sendProblem(reply, 404, `unknown process ${id}`);
      drills.run(drill, id);
      return reply.code(204).send();
    },
  );
}

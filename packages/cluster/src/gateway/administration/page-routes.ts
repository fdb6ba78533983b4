import type { FastifyInstance } from "fastify";
import { dashboardFiles, type DashboardOptions } from "../../dashboard.ts";
import { type Drill, DRILLS, type Drills } from "../drills.ts";
import { sendProblem } from "../http/answers.ts";
import type { PageStates } from "./page-state.ts";

/** A page with panels of the program's own. */
export interface PageOptions extends Partial<DashboardOptions> {
  /** What its panels show, beside what every page does. */
  readonly state?: () => Promise<object>;
}

/** Where the page's files are, and what it asks for. */
export const PAGE = "/dashboard";

const SEEN = {
  type: "object",
  additionalProperties: false,
  properties: {
    event: { type: "string", pattern: "^\\d{1,15}$" },
    second: { type: "string", pattern: "^\\d{1,15}(\\.\\d{1,3})?$" },
  },
};
const ONE_PROCESS = {
  type: "object",
  properties: { id: { type: "string" }, drill: { enum: DRILLS } },
};

/** The page at `/`, and `GET /dashboard?event=ID&second=TIME`: what it shows, after what it knows already. */
export function pageRoutes(
  gateway: FastifyInstance,
  states: PageStates,
  options: PageOptions = {},
): void {
  gateway.get<{ Querystring: { readonly event?: string; readonly second?: string } }>(
    PAGE,
    { schema: { querystring: SEEN } },
    ({ query: { event = "0", second = "0" } }, reply) => {
      void reply.header("cache-control", "no-store");
      return states.look({ event: Number(event), second: Number(second) });
    },
  );
  void gateway.register(async (pages) => {
    for (const [path, { headers, body }] of await dashboardFiles(options)) {
      pages.get(path, (_request, reply) => reply.headers(headers).send(body));
    }
  });
}

/** `POST /processes/:id/kill` and the others of `DRILLS`. */
export function drillRoutes(gateway: FastifyInstance, drills: Drills): void {
  gateway.post<{ Params: { readonly id: string; readonly drill: Drill } }>(
    "/processes/:id/:drill",
    { schema: { params: ONE_PROCESS } },
    ({ params: { id, drill } }, reply) => {
      if (!drills.knows(id)) return sendProblem(reply, 404, `there is no process ${id}`);
      drills.run(drill, id);
      return reply.code(204).send();
    },
  );
}

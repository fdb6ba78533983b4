import { dashboardFiles, type PageFile } from "@quorate/cluster/administration";
import type { FastifyInstance } from "fastify";
import type { LiveStatus } from "../live/report.ts";
import type { MerchantRank } from "../ranking.ts";
import { DASHBOARD } from "../dashboard.ts";
import { sendProblem } from "./send-problem.ts";

/** Adds `POST /rankings`, which ranks the merchants. Concurrent requests share one job. */
export function rankingRoutes(
  gateway: FastifyInstance,
  rank: () => Promise<readonly MerchantRank[]>,
): void {
  let running: Promise<readonly MerchantRank[]> | undefined;
  gateway.post("/rankings", async (_request, reply) => {
    running ??= rank().finally(() => (running = undefined));
    try {
      return { merchants: await running };
    } catch (error) {
      return sendProblem(reply, 503, `the ranking failed: ${(error as Error).message}`);
    }
  });
}

/** Windows are retained for one day. */
const MAX_MINUTES = 1_440;

const QUERY = {
  type: "object",
  additionalProperties: false,
  properties: {
    minutes: {
      type: "string",
      pattern: "^[1-9]\\d{0,3}$",
      description: "an integer from 1 to 9999",
    },
  },
};

/**
 * Adds `GET /live?minutes=15`, which returns the live counts, or 503 if they cannot be read. A
 * request that accepts HTML gets a page that polls them.
 */
export function liveRoutes(
  gateway: FastifyInstance,
  live: (lastMinutes: number) => Promise<LiveStatus | undefined>,
): void {
  let page: PageFile | undefined;
  gateway.get<{ Querystring: { readonly minutes?: string } }>(
    "/live",
    { schema: { querystring: QUERY } },
    async ({ headers: { accept = "" }, query: { minutes = "15" } }, reply) => {
      void reply.header("vary", "accept").header("cache-control", "no-store");
      if (accept.includes("text/html")) {
        page ??= await livePage();
        return reply.headers(page.headers).send(page.body);
      }
      const status = await live(Math.min(Number(minutes), MAX_MINUTES));
      return (
        status ??
        sendProblem(reply, 503, "live counts are disabled: the cluster runs with --no-live")
      );
    },
  );
}

/** Builds the page. The dashboard serves its scripts and styles. */
async function livePage(): Promise<PageFile> {
  const page = { title: "Orders, live", path: "/live", module: "live.js" };
  return (await dashboardFiles({ ...page, directory: DASHBOARD })).get("/live")!;
}

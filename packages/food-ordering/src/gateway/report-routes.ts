import { dashboardFiles, type PageFile } from "@quorate/cluster/dashboard";
import { sendProblem } from "@quorate/cluster/http";
import type { FastifyInstance } from "fastify";
import type { LiveStatus } from "../live/report.ts";
import type { MerchantRank } from "../ranking.ts";
import { DASHBOARD } from "../dashboard.ts";

/** `POST /rankings`: ranks the merchants by the reviews there are now. Whoever asks meanwhile gets the same. */
export function rankingRoutes(
  gateway: FastifyInstance,
  rank: () => Promise<readonly MerchantRank[]>,
): void {
  let underWay: Promise<readonly MerchantRank[]> | undefined;
  gateway.post("/rankings", async (_request, reply) => {
    underWay ??= rank().finally(() => (underWay = undefined));
    try {
      return { merchants: await underWay };
    } catch (error) {
      return sendProblem(reply, 503, `there is no ranking: ${(error as Error).message}`);
    }
  });
}

/** Counts are kept for a day. */
const MAX_MINUTES = 1_440;

const QUERY = {
  type: "object",
  additionalProperties: false,
  properties: { minutes: { type: "string", pattern: "^[1-9]\\d{0,3}$" } },
};

/**
 * `GET /live?minutes=15`: what was counted, of so many minutes up to the newest; 503 while it cannot be
 * read. A browser, which asks for HTML, gets a page that asks for that again and again.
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
      return status ?? sendProblem(reply, 503, "no orders are counted: it runs with --no-live");
    },
  );
}

/** What it loads is served with the dashboard. */
async function livePage(): Promise<PageFile> {
  const page = { title: "Orders, live", path: "/live", module: "live.js" };
  return (await dashboardFiles({ ...page, folder: DASHBOARD })).get("/live")!;
}

import { stopSignal } from "@quorate/cluster/internal";
import {
  asJson,
  askGateway,
  type Command,
  gatewayCommand,
  type GatewayOptions,
  grouped,
  printableStrings,
  show,
  showRedrawn,
  tableOf,
  wholeNumber,
} from "@quorate/cluster/commands/internal";
import { stripVTControlCharacters } from "node:util";
import type { FileFormat } from "@quorate/cluster/app";
import { colored } from "@quorate/runtime/command-line/internal";
import type {
  DistrictDelay,
  DistrictMinute,
  LiveProcess,
  LiveStatus,
  StreamerStatus,
} from "../live/report.ts";
import type { MerchantRank } from "../ranking.ts";

type Options = GatewayOptions & { readonly json?: true };
type LiveOptions = Options & { readonly once?: true };

/** A ranking starts workers and reads all reviews, which can take minutes. */
const RANKING_TIMEOUT_MS = 600_000;
const REDRAW_MS = 1_000;

/** Adds `quorate rank` and `quorate live`, which query a running cluster. */
export function addReportCommands(program: Command, format: FileFormat<string>): void {
  gatewayCommand(program, "rank")
    .description("Rank the merchants by their reviews, with a MapReduce job.")
    .option("--top <count>", "number of merchants to show", wholeNumber(1), 20)
    .option("--json", "print all merchants as one JSON object")
    .action(async ({ top, json, ...gateway }: Options & { readonly top: number }) => {
      type Ranking = { readonly merchants: readonly MerchantRank[] };
      const call = { method: "POST", timeoutMs: RANKING_TIMEOUT_MS };
      const response = await askGateway<Ranking>(gateway, format, "/rankings", "merchants", call);
      show(json, response, ({ merchants }) => rankTable(merchants, top));
    });
  gatewayCommand(program, "live")
    .description("Show orders and revenue by district and minute, top dishes and courier delays.")
    .option("--once", "print the counts once and exit")
    .option("--json", "print JSON: one line per second, or one object with --once")
    .addHelpText(
      "after",
      `
Examples:
  quorate live                 redrawn each second, until Ctrl-C
  quorate live --once --json   the last 15 minutes, as one JSON object
  curl http://127.0.0.1:8080/live?minutes=60

To see the counts in a browser, open http://127.0.0.1:8080/live.`,
    )
    .action((options: LiveOptions) => showLive(options, format));
}

/** Shows the live counts once, or every second until Ctrl-C. */
async function showLive(
  { once, json, ...gateway }: LiveOptions,
  format: FileFormat<string>,
): Promise<void> {
  const query = () => askGateway<LiveStatus>(gateway, format, "/live", "districts");
  const asTables = (status: LiveStatus): string => liveTables(status, process.stdout.columns);
  if (once) return show(json, await query(), asTables);
  const stop = stopSignal();
  const view = json
    ? { screen: asJson, line: asJson, redrawMs: REDRAW_MS, lineMs: REDRAW_MS }
    : {
        screen: (status: LiveStatus) => asTables(printableStrings(status)),
        line: (status: LiveStatus) => liveLine(printableStrings(status)),
        redrawMs: REDRAW_MS,
        lineMs: 5_000,
      };
  await showRedrawn(process.stdout, view, query, stop);
  stop.ignore();
}

/** Formats the `top` merchants with the most frequent words of their reviews. */
function rankTable(merchants: readonly MerchantRank[], top: number): string {
  if (merchants.length === 0) return "no reviews yet";
  const rows = merchants
    .slice(0, top)
    .map(({ merchantId, score, meanStars, reviews, words }, at) => {
      const numbers = [score.toFixed(2), meanStars.toFixed(2), grouped(reviews)];
      return [String(at + 1), merchantId, ...numbers, words.join(", ")];
    });
  return tableOf(["", "merchant", "score", "stars", "reviews", "words"], rows);
}

/** Formats the live pipeline's table for `quorate status`. Times are UTC. */
export function counterTable(live: StreamerStatus): string {
  const { state, ordersBehind, checkpoint, watermark, restarts, pid, reason } = live;
  const table = tableOf(
    ["counts", "state", "behind", "checkpoint", "up to", "restarts", "pid"],
    [
      [
        "live",
        state === "up" ? colored("green", state) : colored("red", state),
        ordersBehind === undefined ? "unknown" : grouped(ordersBehind),
        checkpoint ? `${grouped(checkpoint.id)} at ${clockTime(checkpoint.at, "seconds")}` : "",
        watermark === undefined ? "" : clockTime(watermark, "seconds"),
        grouped(restarts),
        String(pid ?? ""),
      ],
    ],
  );
  return state === "up" || reason === undefined ? table : `${table}\n${colored("red", reason)}`;
}

/** Maximum number of per-minute columns. A narrow terminal gets fewer. */
const SHOWN_MINUTES = 3;

/** Formats the output of `quorate live`: sales by district and minute, and the top dishes. */
export function liveTables(status: LiveStatus, columns = 100): string {
  const { districts, minutes, topDishes } = status;
  if (districts.length === 0)
    return [summary(status), ...processWarnings(status.process)].join("\n");
  let starts = [...new Set(minutes.map(({ start }) => start))].slice(-SHOWN_MINUTES);
  let table = districtTable(status, starts);
  while (starts.length > 1 && widthOf(table) > columns) {
    starts = starts.slice(1);
    table = districtTable(status, starts);
  }
  const dishes = topDishes.map(({ dish, quantity }) => `${dish} ${grouped(quantity)}`).join(", ");
  const lines = [
    colored("bold", summary(status)),
    table,
    `top dishes of 5 minutes: ${dishes || "none"}`,
  ];
  return [...lines, ...processWarnings(status.process)].join("\n");
}

function widthOf(table: string): number {
  return stripVTControlCharacters(table).indexOf("\n");
}

function districtTable(
  { districts, minutes, courierDelays }: LiveStatus,
  starts: readonly string[],
): string {
  const head = [
    "district",
    "orders",
    "revenue",
    ...starts.map((start) => clockTime(start)),
    "courier delay",
  ];
  const rows = districts.map(({ district, orders, revenueCents }) => {
    const cells = starts.map((start) => formatMinute(minutes, start, district));
    const delay = formatDelay(courierDelays.filter((one) => one.district === district));
    return [district, grouped(orders), money(revenueCents), ...cells, delay];
  });
  return tableOf(head, rows);
}

/** Formats the live counts as one line, for output that is not a terminal. */
export function liveLine(status: LiveStatus): string {
  const { minutes } = status;
  const start = minutes.at(-1)?.start;
  const now = minutes
    .filter((minute) => minute.start === start)
    .map(({ district, orders }) => `${district} ${grouped(orders)}`);
  const newest = start === undefined ? [] : [`at ${clockTime(start)} ${now.join(", ")}`];
  return [summary(status), ...newest, ...processWarnings(status.process)].join("; ");
}

function summary({ orders, revenueCents, late }: LiveStatus): string {
  const counted = `${grouped(orders)} orders, ${money(revenueCents)} in revenue`;
  return late === 0 ? counted : `${counted}, ${grouped(late)} too late for their minute`;
}

function formatMinute(minutes: readonly DistrictMinute[], start: string, of: string): string {
  const found = minutes.find((minute) => minute.start === start && minute.district === of);
  return found ? `${grouped(found.orders)} · ${money(found.revenueCents)}` : "";
}

function formatDelay(delays: readonly DistrictDelay[]): string {
  const couriers = delays.reduce((sum, delay) => sum + delay.couriers, 0);
  if (couriers === 0) return "";
  const total = delays.reduce((sum, delay) => sum + delay.meanMs * delay.couriers, 0);
  const max = Math.max(...delays.map(({ maxMs }) => maxMs));
  return `${seconds(total / couriers)}, max ${seconds(max)}`;
}

function processWarnings({ state, reason }: LiveProcess): readonly string[] {
  if (state === "up") return [];
  if (state === "silent") return [colored("yellow", `the counting process is silent: ${reason}`)];
  return [colored("red", `the counting process is down: ${reason ?? "startup has not finished"}`)];
}

/** Formats an ISO 8601 time as 12:00 or 12:00:00. */
function clockTime(time: string, to: "minutes" | "seconds" = "minutes"): string {
  return time.slice(11, to === "minutes" ? 16 : 19);
}

function money(cents: number): string {
  return (cents / 100).toLocaleString("en", { minimumFractionDigits: 2 });
}

function seconds(ms: number): string {
  return `${(ms / 1_000).toFixed(2)} s`;
}

import { stopSignal } from "@quorate/cluster";
import {
  asJson,
  askGateway,
  type Command,
  gatewayCommand,
  type GatewayOptions,
  grouped,
  printable,
  show,
  showRedrawn,
  tableOf,
  wholeNumber,
} from "@quorate/cluster/commands";
import { stripVTControlCharacters } from "node:util";
import pc from "picocolors";
import type { FileFormat } from "@quorate/cluster/machines";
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

/** Workers are started for it, and read all reviews. */
const RANKING_TIMEOUT_MS = 600_000;
const REDRAW_MS = 1_000;

/** `quorate rank` and `quorate live`: what is known of the orders of a cluster that runs. */
export function addReportCommands(program: Command, format: FileFormat<string>): void {
  gatewayCommand(program, "rank")
    .description("Rank the merchants by their reviews: a MapReduce job on workers of the cluster.")
    .option("--top <count>", "how many to show", wholeNumber(1), 20)
    .option("--json", "print all of them as one JSON object")
    .action(async ({ top, json, ...gateway }: Options & { readonly top: number }) => {
      type Ranking = { readonly merchants: readonly MerchantRank[] };
      const call = { method: "POST", timeoutMs: RANKING_TIMEOUT_MS };
      const answer = await askGateway<Ranking>(gateway, format, "/rankings", "merchants", call);
      show(json, answer, ({ merchants }) => rankTable(merchants, top));
    });
  gatewayCommand(program, "live")
    .description("Show orders and revenue by district and minute, top dishes and couriers' delay.")
    .option("--once", "show them once, and end")
    .option("--json", "as JSON: one object, or without --once one a line, each second")
    .addHelpText(
      "after",
      `
Examples:
  quorate live                 redrawn each second, until Ctrl-C
  quorate live --once --json   all of the last 15 minutes, as one JSON object
  curl http://127.0.0.1:8080/live?minutes=60

In a browser, http://127.0.0.1:8080/live is a page of the same.`,
    )
    .action((options: LiveOptions) => showLive(options, format));
}

/** Redrawn each second until Ctrl-C, or once. */
async function showLive(
  { once, json, ...gateway }: LiveOptions,
  format: FileFormat<string>,
): Promise<void> {
  const look = () => askGateway<LiveStatus>(gateway, format, "/live", "districts");
  const asTables = (status: LiveStatus): string => liveTables(status, process.stdout.columns);
  if (once) return show(json, await look(), asTables);
  const stop = stopSignal();
  const view = json
    ? { screen: asJson, line: asJson, redrawMs: REDRAW_MS, lineMs: REDRAW_MS }
    : {
        screen: (status: LiveStatus) => asTables(printable(status)),
        line: (status: LiveStatus) => liveLine(printable(status)),
        redrawMs: REDRAW_MS,
        lineMs: 5_000,
      };
  await showRedrawn(process.stdout, view, look, stop);
  stop.ignore();
}

/** The best merchants, and what is written of them. */
function rankTable(merchants: readonly MerchantRank[], top: number): string {
  if (merchants.length === 0) return "nobody has reviewed anything";
  const rows = merchants
    .slice(0, top)
    .map(({ merchantId, score, meanStars, reviews, words }, at) => {
      const numbers = [score.toFixed(2), meanStars.toFixed(2), grouped(reviews)];
      return [String(at + 1), merchantId, ...numbers, words.join(", ")];
    });
  return tableOf(["", "merchant", "score", "stars", "reviews", "words"], rows);
}

/** A table of `quorate status`: the process that counts orders. Times are UTC. */
export function counterTable(live: StreamerStatus): string {
  const { state, ordersBehind, checkpoint, watermark, restarts, pid, reason } = live;
  const table = tableOf(
    ["counts", "state", "behind", "checkpoint", "up to", "restarts", "pid"],
    [
      [
        "live",
        state === "up" ? pc.green(state) : pc.red(state),
        ordersBehind === undefined ? "unknown" : grouped(ordersBehind),
        checkpoint ? `${grouped(checkpoint.id)} at ${clockTime(checkpoint.at, "seconds")}` : "",
        watermark === undefined ? "" : clockTime(watermark, "seconds"),
        grouped(restarts),
        String(pid ?? ""),
      ],
    ],
  );
  return reason === undefined ? table : `${table}\n${pc.red(reason)}`;
}

/** Beside the totals, where the terminal is wide enough. */
const SHOWN_MINUTES = 3;

/** What `quorate live` shows: the districts, by the minute, and what is ordered most. */
export function liveTables(status: LiveStatus, columns = 100): string {
  const { districts, minutes, topDishes } = status;
  if (districts.length === 0) return [summary(status), ...trouble(status.process)].join("\n");
  let starts = [...new Set(minutes.map(({ start }) => start))].slice(-SHOWN_MINUTES);
  let table = districtTable(status, starts);
  while (starts.length > 1 && widthOf(table) > columns) {
    starts = starts.slice(1);
    table = districtTable(status, starts);
  }
  const dishes = topDishes.map(({ dish, quantity }) => `${dish} ${grouped(quantity)}`).join(", ");
  const lines = [pc.bold(summary(status)), table, `top dishes of 5 minutes: ${dishes}`];
  return [...lines, ...trouble(status.process)].join("\n");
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
    "courier after",
  ];
  const rows = districts.map(({ district, orders, revenueCents }) => {
    const cells = starts.map((start) => minuteInWords(minutes, start, district));
    const delay = delayInWords(courierDelays.filter((one) => one.district === district));
    return [district, grouped(orders), money(revenueCents), ...cells, delay];
  });
  return tableOf(head, rows);
}

/** The same where there is no terminal: a line. */
export function liveLine(status: LiveStatus): string {
  const { minutes } = status;
  const start = minutes.at(-1)?.start;
  const now = minutes
    .filter((minute) => minute.start === start)
    .map(({ district, orders }) => `${district} ${grouped(orders)}`);
  const newest = start === undefined ? [] : [`at ${clockTime(start)} ${now.join(", ")}`];
  return [summary(status), ...newest, ...trouble(status.process)].join("; ");
}

function summary({ orders, revenueCents, late }: LiveStatus): string {
  const counted = `${grouped(orders)} orders, ${money(revenueCents)} in revenue`;
  return late === 0 ? counted : `${counted}, ${grouped(late)} too late for their minute`;
}

function minuteInWords(minutes: readonly DistrictMinute[], start: string, of: string): string {
  const found = minutes.find((minute) => minute.start === start && minute.district === of);
  return found ? `${grouped(found.orders)} · ${money(found.revenueCents)}` : "";
}

function delayInWords(delays: readonly DistrictDelay[]): string {
  const couriers = delays.reduce((sum, delay) => sum + delay.couriers, 0);
  if (couriers === 0) return "";
  const total = delays.reduce((sum, delay) => sum + delay.meanMs * delay.couriers, 0);
  const max = Math.max(...delays.map(({ maxMs }) => maxMs));
  return `${seconds(total / couriers)}, max ${seconds(max)}`;
}

function trouble({ state, reason }: LiveProcess): readonly string[] {
  if (state === "up") return [];
  if (state === "silent") return [pc.yellow(`the counting process is silent: ${reason}`)];
  return [pc.red(`the counting process is down: ${reason ?? "it is starting"}`)];
}

/** Of a time in ISO 8601: 12:00, or 12:00:00. */
function clockTime(time: string, to: "minutes" | "seconds" = "minutes"): string {
  return time.slice(11, to === "minutes" ? 16 : 19);
}

function money(cents: number): string {
  return (cents / 100).toLocaleString("en", { minimumFractionDigits: 2 });
}

function seconds(ms: number): string {
  return `${(ms / 1_000).toFixed(2)} s`;
}

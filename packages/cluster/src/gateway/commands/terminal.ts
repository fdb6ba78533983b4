import { type Clock, pause, systemClock } from "@quorate/runtime";
import Table from "cli-table3";
import type { StopSignal } from "../../supervisor/stop-signal.ts";

/** What a terminal may take for an order: control characters, and those that turn the direction of text. */
const ORDERS = /[\p{Cc}\u061C\u200E\u200F\u2028-\u202E\u2066-\u2069]/gu;
/** Those of them that stand as they are in JSON. */
const ORDERS_IN_JSON = /[\u007F-\u009F\u061C\u200E\u200F\u2028-\u202E\u2066-\u2069]/g;

/** A copy whose texts, which customers may have sent, are safe to print: what is not is a � each. */
export function printable<T>(value: T): T {
  const clean = (_: string, each: unknown): unknown =>
    typeof each === "string" ? each.replaceAll(ORDERS, "\uFFFD") : each;
  return JSON.parse(JSON.stringify(value), clean) as T;
}

/** The same value for programs, on one line, and as safe to print. */
export function asJson(value: unknown): string {
  const escaped = (character: string): string =>
    `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`;
  return JSON.stringify(value).replaceAll(ORDERS_IN_JSON, escaped);
}

/** Prints an answer on a line of its own: as JSON, or in words, which get it as `printable` leaves it. */
export function show<T>(
  json: boolean | undefined,
  answer: T,
  inWords: (answer: T) => string,
): void {
  process.stdout.write(`${json ? asJson(answer) : inWords(printable(answer))}\n`);
}

/** Rows under a head, each cell as it is: colours may be in it. */
export function tableOf(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const table = new Table({ head: [...head], style: { head: [], border: [] } });
  table.push(...rows.map((row) => [...row]));
  return table.toString();
}

/** 1234567 as "1,234,567". */
export function grouped(value: number): string {
  return value.toLocaleString("en");
}

/** How something that changes is shown. */
export interface View<State> {
  /** On a terminal, in place of what was there. */
  readonly screen: (state: State) => string;
  /** Where there is no terminal: what is printed now and then. */
  readonly line: (state: State) => string;
  readonly redrawMs: number;
  readonly lineMs: number;
}

/** Shows the state again and again until it is told to stop: redrawn on a terminal, else a line each. */
export async function showRedrawn<State>(
  output: NodeJS.WriteStream,
  { screen, line, redrawMs, lineMs }: View<State>,
  look: () => Promise<State>,
  stop: Pick<StopSignal, "received" | "isReceived">,
  clock: Clock = systemClock,
): Promise<void> {
  const terminal = output.isTTY && (await import("log-update")).createLogUpdate(output);
  for (let state = await look(); !stop.isReceived; state = await look()) {
    if (terminal) terminal(screen(state));
    else output.write(`${line(state)}\n`);
    await pause(clock, terminal ? redrawMs : lineMs, [], stop.received);
  }
  if (terminal) terminal.done();
}

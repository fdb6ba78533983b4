import { type Clock, pause, systemClock } from "@quorate/runtime";
import { printable } from "@quorate/runtime/command-line/internal";
import Table from "cli-table3";
import { aroundProcessOutput } from "../../supervisor/process-output.ts";
import type { StopSignal } from "../../supervisor/stop-signal.ts";
import { printableStrings } from "../../supervisor/terminal-text.ts";

export { grouped, printableStrings } from "../../supervisor/terminal-text.ts";

/** Serializes a value as one line of JSON, with unsafe characters escaped. */
export function asJson(value: unknown): string {
  return printable(JSON.stringify(value));
}

/** Prints `value` as JSON if `json` is set, and otherwise prints `format(printableStrings(value))`. */
export function show<T>(json: boolean | undefined, value: T, format: (value: T) => string): void {
  process.stdout.write(`${json ? asJson(value) : format(printableStrings(value))}\n`);
}

/**
 * Formats a table. Cells may contain colours and are not escaped; use `printable` for user data.
 */
export function tableOf(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const table = new Table({ head: [...head], style: { head: [], border: [], compact: true } });
  table.push(...rows.map((row) => [...row]));
  return table.toString();
}

/** Formats a changing state for `showRedrawn`. */
export interface View<State> {
  /** Formats the state for a terminal, where it replaces the previous output. */
  readonly screen: (state: State) => string;
  /** Formats the state as one line, for a pipe or a file. */
  readonly line: (state: State) => string;
  /** Interval between redraws on a terminal, in ms. */
  readonly redrawMs: number;
  /** Interval between lines, in ms. */
  readonly lineMs: number;
}

/**
 * Polls the state and prints it until `stop` is received or the output is closed. A terminal is
 * redrawn in place.
 */
export async function showRedrawn<State>(
  output: NodeJS.WriteStream,
  { screen, line, redrawMs, lineMs }: View<State>,
  poll: () => Promise<State>,
  stop: Pick<StopSignal, "received" | "isReceived">,
  clock: Clock = systemClock,
): Promise<void> {
  const terminal = output.isTTY ? (await import("log-update")).createLogUpdate(output) : undefined;
  let currentScreen: string | undefined;
  const draw = (): void => {
    if (currentScreen !== undefined) terminal?.(currentScreen);
  };
  // Output of supervised processes is printed above the screen, so that a redraw does not erase it.
  const unsubscribe =
    terminal &&
    aroundProcessOutput((write) => {
      terminal.clear();
      write();
      draw();
    });
  const closed = new AbortController();
  const onClose = (): void => closed.abort();
  output.on("close", onClose);
  try {
    for (let state = await poll(); !stop.isReceived; state = await poll()) {
      if (terminal) currentScreen = screen(state);
      else output.write(`${line(state)}\n`);
      draw();
      await pause(clock, terminal ? redrawMs : lineMs, [closed.signal], stop.received);
      if (closed.signal.aborted) return;
    }
  } finally {
    output.off("close", onClose);
    unsubscribe?.();
    terminal?.done();
  }
}

import type { HealthEvent } from "../../src/index.ts";

/** A fault injected into one endpoint. Times are from `performance.now()`. */
export interface Fault {
  readonly name: string;
  readonly endpoint: string;
  readonly fromMs: number;
  untilMs: number;
}

/** Correlates faults with the balancer's events and successful responses. */
export class Ledger {
  readonly faults: Fault[] = [];
  readonly #ejections: { readonly endpoint: string; readonly atMs: number }[] = [];
  readonly #successes: { readonly endpoint: string; readonly atMs: number }[] = [];
  #recovered: (() => void) | undefined;

  event({ type, endpoint }: HealthEvent): void {
    if (type !== "ejected" && type !== "unhealthy") return;
    this.#ejections.push({ endpoint: endpoint.id, atMs: performance.now() });
  }

  succeeded(endpoint: string): void {
    this.#successes.push({ endpoint, atMs: performance.now() });
    if (this.#recovered && this.#areAllRecovered()) this.#recovered();
  }

  begin(name: string, endpoint: string): Fault {
    const fault = { name, endpoint, fromMs: performance.now(), untilMs: Infinity };
    this.faults.push(fault);
    return fault;
  }

  /** Time from the fault until the endpoint was ejected or marked unhealthy, or NaN. */
  ejectionMs({ endpoint, fromMs, untilMs }: Fault): number {
    return first(this.#ejections, endpoint, fromMs, untilMs) - fromMs;
  }

  /** Time from the end of the fault until the endpoint's next success, or NaN. */
  recoveryMs({ endpoint, untilMs }: Fault): number {
    return first(this.#successes, endpoint, untilMs, Infinity) - untilMs;
  }

  /** Resolves once every endpoint has succeeded again after its fault. */
  whenAllRecovered(): Promise<void> {
    return new Promise((resolve) => {
      this.#recovered = resolve;
      if (this.#areAllRecovered()) resolve();
    });
  }

  #areAllRecovered(): boolean {
    return this.faults.every((fault) => this.recoveryMs(fault) >= 0);
  }
}

function first(
  entries: readonly { readonly endpoint: string; readonly atMs: number }[],
  endpoint: string,
  fromMs: number,
  untilMs: number,
): number {
  const found = entries.find(
    (entry) => entry.endpoint === endpoint && entry.atMs >= fromMs && entry.atMs <= untilMs,
  );
  return found?.atMs ?? Number.NaN;
}

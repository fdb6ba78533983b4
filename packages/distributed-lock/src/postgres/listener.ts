import type { Timer } from "@quorate/runtime";
import { outsideTraces } from "@quorate/runtime/tracing/internal";
import { Connection, type ConnectionSettings } from "./connection.ts";

/**
 * Receives notifications on a dedicated connection. The listener closes when that connection breaks
 * or has no subscribers at a heartbeat; the store then creates another when it needs one.
 */
export class Listener {
  readonly #settings: ConnectionSettings;
  readonly #connection: Connection;
  readonly #subscribers = new Map<string, Set<() => void>>();
  #heartbeat: Timer | undefined;
  #pendingStatements: string[] = [];
  #isBatchDue = false;
  #lastBatch: Promise<void> = Promise.resolve();

  constructor(settings: ConnectionSettings) {
    this.#settings = settings;
    this.#connection = new Connection(settings, {
      onNotification: (channel) => this.#wake(channel),
      onClose: () => {
        this.#heartbeat?.cancel();
        for (const channel of Array.from(this.#subscribers.keys())) this.#wake(channel);
      },
    });
    this.#scheduleHeartbeat();
  }

  get isClosed(): boolean {
    return this.#connection.isClosed;
  }

  /**
   * Calls `wake` for each notification on `channel`, and when the listener closes. Resolves with a
   * function that unsubscribes, once the server has executed `LISTEN`.
   */
  async listen(channel: string, wake: () => void): Promise<() => void> {
    this.#subscribers.getOrInsertComputed(channel, () => new Set()).add(wake);
    const unsubscribe = (): void => this.#unsubscribe(channel, wake);
    try {
      // Sent even if the channel has other subscribers, because their LISTEN may be in flight.
      await this.#send(`LISTEN "${channel}"`);
    } catch (error) {
      unsubscribe();
      throw error;
    }
    return unsubscribe;
  }

  close(): void {
    this.#connection.close();
  }

  #unsubscribe(channel: string, wake: () => void): void {
    const subscribers = this.#subscribers.get(channel);
    if (!subscribers?.delete(wake) || subscribers.size > 0) return;
    this.#subscribers.delete(channel);
    // This can wait for the next query: notifications without a subscriber are ignored.
    this.#pendingStatements.push(`UNLISTEN "${channel}"`);
  }

  /** Statements that arrive while a query is in flight are sent in order as the next query. */
  async #send(statement: string): Promise<void> {
    this.#pendingStatements.push(statement);
    if (!this.#isBatchDue) {
      this.#isBatchDue = true;
      const previous = this.#lastBatch;
      this.#lastBatch = outsideTraces(async () => {
        await previous.catch(() => {});
        this.#isBatchDue = false;
        await this.#connection.query(this.#pendingStatements.splice(0).join(";"));
      });
    }
    await this.#lastBatch;
  }

  /** A firewall or NAT can drop an idle connection silently. Only a query detects that. */
  #scheduleHeartbeat(): void {
    if (this.isClosed) return;
    this.#heartbeat = this.#settings.clock.setTimer(this.#settings.timeoutMs, () => {
      if (this.#subscribers.size === 0) return this.close();
      this.#send("SELECT 1").then(
        () => this.#scheduleHeartbeat(),
        () => this.close(),
      );
    });
    this.#heartbeat.setKeepsAlive?.(false);
  }

  #wake(channel: string): void {
    for (const wake of Array.from(this.#subscribers.get(channel) ?? [])) wake();
  }
}

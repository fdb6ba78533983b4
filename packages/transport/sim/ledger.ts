import type { RunLog } from "./run-log.ts";
import { MAX_ITERATION_MS, type TcpNode } from "./tcp-node.ts";

/** After this long without traffic, a live peer must have confirmed everything. */
export const QUIET_MS: number = 4 * MAX_ITERATION_MS;

/** The one-way data that one process has sent to one node ID. */
export class Account {
  /** The accepted messages, and the ended streams, that have not arrived. */
  readonly missing: Set<object> = new Set();
  /** The part of `missing` that can still arrive, and must. */
  readonly owed: Set<object> = new Set();
  /** Counts messages and finished streams. */
  sent = 0;
  confirmed = 0;
  openStreams = 0;
  pendingRequests = 0;
  activeAtMs = 0;
  sentAtLastCheck = 0;
  /** Whether a connection has ended with data that the peer did not have to confirm yet. */
  mayDoubt = false;

  get isIdle(): boolean {
    return this.owed.size + this.openStreams + this.pendingRequests === 0;
  }

  accept(item: object): void {
    this.missing.add(item);
    this.owed.add(item);
    this.sent++;
  }

  arrive(item: object, atMs: number): void {
    this.missing.delete(item);
    this.owed.delete(item);
    this.activeAtMs = atMs;
  }

  /** Runs `work`, which may send one-way data at any time. */
  async sending(work: () => Promise<void>): Promise<void> {
    this.openStreams++;
    try {
      await work();
    } finally {
      this.openStreams--;
      this.sent++;
    }
  }

  disconnected(): void {
    this.mayDoubt ||= this.confirmed < this.sent || this.openStreams > 0;
  }
}

/** Knows what has arrived, and checks that reports of loss are true in both directions. */
export class Ledger {
  readonly #log: RunLog;
  readonly #accounts = new Map<TcpNode, Map<string, Account>>();

  constructor(log: RunLog) {
    this.#log = log;
  }

  account(sender: TcpNode, to: string): Account {
    const accounts = this.#accounts.get(sender) ?? new Map<string, Account>();
    const account = accounts.get(to) ?? new Account();
    this.#accounts.set(sender, accounts.set(to, account));
    return account;
  }

  /** Stops waiting for what `sender` has sent, because of a fault that may have dropped it. */
  excuse(sender: TcpNode, to: string): void {
    this.account(sender, to).owed.clear();
  }

  /** Call it regularly for two nodes whose connection has met no fault. */
  checkQuiet(sender: TcpNode, peer: TcpNode): void {
    const account = this.account(sender, peer.name);
    const reverse = this.account(peer, sender.name);
    const nowMs = sender.loop.now();
    const hasSent = account.sent > account.sentAtLastCheck;
    account.sentAtLastCheck = account.sent;
    if (hasSent || !account.isIdle || !reverse.isIdle) account.activeAtMs = nowMs;
    if (nowMs - Math.max(account.activeAtMs, reverse.activeAtMs) >= QUIET_MS) {
      account.confirmed = account.sent;
    }
  }

  /** Call it after `stop()`, with the sentence of `explain()` about the messages to `to`. */
  checkReport(sender: TcpNode, to: string, report: string | undefined): void {
    const account = this.account(sender, to);
    const { size } = account.missing;
    account.disconnected();
    if (report === undefined) {
      this.#log.check(size === 0, `${size} messages from ${sender.name} to ${to} are unreported`);
    } else {
      this.#log.check(size > 0 || account.mayDoubt, `a false report of loss: ${report}`);
    }
  }

  unfinished(): string | undefined {
    for (const [sender, accounts] of this.#accounts) {
      for (const [to, { owed }] of accounts) {
        if (owed.size > 0) return `${owed.size} messages from ${sender.name} to ${to} are lost`;
      }
    }
    return undefined;
  }
}

import type { Clock } from "@quorate/runtime";
import { type Transport, TransportError } from "@quorate/transport";
import { QueueError } from "../queue-error.ts";
import type { DiskLevel, Reserve } from "./reserve.ts";

/** An alarm ends after this time unless it is repeated, so a stopped node blocks nothing. */
const ALARM_MS = 3_000;
/** A report is one byte: the index of its level. */
const LEVELS: readonly DiskLevel[] = ["normal", "full", "exhausted"];
/** The commands with which clients add messages. */
export const PUBLISHING: ReadonlySet<string> = new Set([
  "append",
  "appendJobs",
  "appendLimitedJobs",
  "replaceJobs",
  "restoreBatches",
]);
/** Commands that free space, that unblock retention, or that a starting node needs. */
const ALWAYS_ACCEPTED: ReadonlySet<string> = new Set([
  "deleteTopic",
  "changeTopic",
  "dropBefore",
  "deleteGroup",
  "deleteOffsets",
  "endTransaction",
  "expireTransaction",
  "removeMembers",
  "advertise",
]);

/**
 * Tracks which nodes have a full disk. A follower cannot reject log entries, so the leader stops
 * publishing for all nodes before that follower runs out of reserved space. Reports use their own
 * protocol.
 */
export class DiskAlarms {
  readonly #reserve: Reserve;
  readonly #transport: Transport;
  readonly #clock: Clock;
  readonly #protocol: string;
  readonly #peers = new Map<string, { readonly level: DiskLevel; readonly untilMs: number }>();
  #voters: () => readonly string[] = () => [];
  #reported: DiskLevel = "normal";

  constructor(name: string, reserve: Reserve, env: { transport: Transport; clock: Clock }) {
    this.#reserve = reserve;
    this.#transport = env.transport;
    this.#clock = env.clock;
    this.#protocol = `quorate/queue-disk/1/${name}`;
  }

  /** Starts receiving reports from the voters, and returns a function that stops it. */
  listen(voters: () => readonly string[]): () => void {
    this.#voters = voters;
    return this.#transport.onMessage(this.#protocol, (from, [index = 0]) => {
      const level = LEVELS[index] ?? "full";
      if (level === "normal" || !voters().includes(from)) this.#peers.delete(from);
      else this.#peers.set(from, { level, untilMs: this.#clock.now() + ALARM_MS });
    });
  }

  /** Sends this node's level to all voters, unless it has been normal since the last call. */
  report(): void {
    const { level } = this.#reserve;
    if (level === "normal" && this.#reported === "normal") return;
    this.#reported = level;
    for (const node of this.#voters()) {
      if (node === this.#transport.nodeId) continue;
      try {
        this.#transport.send(node, this.#protocol, Uint8Array.of(LEVELS.indexOf(level)));
      } catch (error) {
        if (!(error instanceof TransportError)) throw error;
      }
    }
  }

  /** @throws {QueueError} `overloaded` if a node has no space for the command. */
  requireSpaceFor(command: string): void {
    if (!this.#reserve.isFull && this.#peers.size === 0) return;
    if (ALWAYS_ACCEPTED.has(command)) return;
    for (const [node, level] of this.#alarms()) {
      if (level === "exhausted" || PUBLISHING.has(command))
        throw new QueueError("overloaded", describeAlarm(node));
    }
  }

  explain(): string[] {
    return this.#alarms().map(([node]) => describeAlarm(node));
  }

  #alarms(): (readonly [node: string, level: DiskLevel])[] {
    for (const [node, { untilMs }] of this.#peers)
      if (untilMs <= this.#clock.now()) this.#peers.delete(node);
    const peers = [...this.#peers].map(([node, { level }]) => [node, level] as const);
    const { isFull, level } = this.#reserve;
    return isFull ? [[this.#transport.nodeId, level], ...peers] : peers;
  }
}

function describeAlarm(node: string): string {
  return `the disk of node ${node} is full, so publishing is rejected; delete a topic, lower its retention, or free disk space`;
}

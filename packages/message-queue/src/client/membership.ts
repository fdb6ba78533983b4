import { pause } from "@quorate/runtime";
import { randomId } from "../broker.ts";
import { type Assignment, type Heartbeat, JOINS, LEAVES } from "../core/consumer-group.ts";
import type { PartitionKey } from "../core/state.ts";
import { isTransient, hasCode, QueueError, requireInteger } from "../queue-error.ts";
import { Claim } from "./claim.ts";
import { type LeaderLink, sharedController } from "./leader-link.ts";

export interface GroupOptions {
  /** Its members share the partitions, and go on where the group was. */
  readonly group: string;
  /** Where a group begins that has not been in a partition. @default "earliest" */
  readonly from?: "earliest" | "latest";
  /** A member that is silent for so long loses its partitions. From 1,000. @default 30_000 */
  readonly sessionTimeoutMs?: number;
  /** So does one that takes so long to give one up. @default 300_000 */
  readonly rebalanceTimeoutMs?: number;
  /** Leaves the group. */
  readonly signal?: AbortSignal;
  /** Told of messages that retention has removed unread, and of dead letters. @default process.emitWarning */
  readonly onWarning?: (warning: Error) => void;
}

/** What a member does. */
export interface Role {
  readonly topic: string;
  readonly protocolType: "consumer" | "worker";
  /** Settles when it does nothing with the partition any more. Until then no other member gets it. */
  serve(claim: Claim, giveUp: () => void): Promise<void>;
}

/** Else the group finds out by itself. */
const LEAVE_MS = 2_000;
const MAX_NAME_LENGTH = 1_000;

export function requireGroupName(group: string): void {
  if (typeof group === "string" && group !== "" && group.length <= MAX_NAME_LENGTH) return;
  throw new QueueError(
    "invalid-option",
    `group must be a name of 1 to ${MAX_NAME_LENGTH} characters`,
  );
}

/** Keeps a member in its group, and has each partition served that it is given. */
export class Membership {
  /** Resolves when it has left. Rejects with what no second try can mend. */
  readonly done: Promise<void>;
  readonly warn: (warning: Error) => void;
  readonly #link: LeaderLink;
  readonly #role: Role;
  readonly #from: "earliest" | "latest";
  readonly #beat: Omit<Heartbeat, "epoch" | "owned">;
  readonly #claims = new Map<
    PartitionKey,
    { readonly ending: AbortController; readonly ended: Promise<void> }
  >();
  readonly #stopping = new AbortController();
  /** Has the next heartbeat sent at once. */
  #hurry = new AbortController();
  #failure: unknown;

  constructor(link: LeaderLink, options: GroupOptions, role: Role) {
    const {
      group,
      from = "earliest",
      sessionTimeoutMs = 30_000,
      rebalanceTimeoutMs = 300_000,
      signal,
    } = options;
    requireGroupName(group);
    if (!["earliest", "latest"].includes(from))
      throw new QueueError("invalid-option", `from must be "earliest" or "latest", not ${from}`);
    requireInteger("sessionTimeoutMs", sessionTimeoutMs, 1_000);
    requireInteger("rebalanceTimeoutMs", rebalanceTimeoutMs, 1_000);
    this.#link = link;
    this.#role = role;
    this.#from = from;
    this.warn = options.onWarning ?? ((warning) => process.emitWarning(warning));
    this.#beat = {
      group,
      member: randomId(link.options.random),
      instance: null,
      client: "quorate",
      host: link.options.transport.nodeId,
      life: link.life,
      sessionMs: sessionTimeoutMs,
      rebalanceMs: rebalanceTimeoutMs,
      protocolType: role.protocolType,
      assignor: null,
      topics: [role.topic],
    };
    const leave = (): void => this.leave();
    if (signal?.aborted) leave();
    signal?.addEventListener("abort", leave);
    this.done = this.#run().finally(() => signal?.removeEventListener("abort", leave));
  }

  /** Once all partitions are given up. */
  leave(): void {
    this.#stopping.abort();
    this.#keepOnly([]);
    this.#hurry.abort();
  }

  async #run(): Promise<void> {
    const { signal } = this.#stopping;
    try {
      // Or whoever has misspelled it would wait for ever.
      await this.#link.call("topic", { name: this.#role.topic }, { timeoutMs: Infinity, signal });
      await this.#stay();
    } catch (error) {
      if (!signal.aborted) this.#failure ??= error;
    }
    await this.#giveUpAll();
    const last = { ...this.#beat, epoch: LEAVES, owned: [] };
    await this.#link.call("reconcile", last, { timeoutMs: LEAVE_MS }).catch(() => {});
    if (this.#failure) throw this.#failure;
  }

  async #stay(): Promise<void> {
    const { clock } = this.#link.options;
    const { sessionMs } = this.#beat;
    const { signal } = this.#stopping;
    let epoch = JOINS;
    for (let heardAtMs = clock.now(); !signal.aborted || this.#claims.size > 0;) {
      const sentAtMs = clock.now();
      this.#hurry = new AbortController();
      let assignment: Assignment;
      try {
        const beat = { ...this.#beat, epoch, owned: [...this.#claims.keys()] };
        assignment = await this.#link.call("reconcile", beat, { timeoutMs: sessionMs / 3 });
      } catch (error) {
        const isOut = hasCode(error, "unknown-member", "fenced-member");
        if (!isOut && !isTransient(error)) throw error;
        if (isOut || clock.now() - heardAtMs >= sessionMs) await this.#giveUpAll();
        if (isOut) epoch = JOINS;
        continue;
      }
      heardAtMs = sentAtMs;
      ({ epoch } = assignment);
      this.#keepOnly(signal.aborted ? [] : assignment.keys);
      await pause(clock, Math.min(assignment.pauseMs, sessionMs / 4), [
        this.#hurry.signal,
        this.#link.closed,
      ]);
    }
  }

  #keepOnly(keys: readonly PartitionKey[]): void {
    const missing = new Set(keys);
    for (const [key, { ending }] of this.#claims) if (!missing.delete(key)) ending.abort();
    for (const key of missing) {
      const ending = sharedController();
      this.#claims.set(key, { ending, ended: this.#serve(key, ending) });
    }
  }

  async #giveUpAll(): Promise<void> {
    this.#keepOnly([]);
    await Promise.all([...this.#claims.values()].map(({ ended }) => ended));
  }

  async #serve(key: PartitionKey, ending: AbortController): Promise<void> {
    const link = this.#link;
    const { signal } = ending;
    const { group, member } = this.#beat;
    const lease = { group, member, key, lease: randomId(link.options.random) };
    try {
      const position = await link.call("take", { ...lease, from: this.#from }, { signal });
      await this.#role.serve(new Claim(link, lease, position, signal, this.warn), () =>
        ending.abort(),
      );
    } catch (error) {
      // After these it is taken again, if the next heartbeat says that it is still this member's.
      if (isTransient(error) || hasCode(error, "revoked", "closed", "unknown-topic")) return;
      this.#failure ??= error;
      this.leave();
    } finally {
      this.#claims.delete(key);
      this.#hurry.abort();
    }
  }
}

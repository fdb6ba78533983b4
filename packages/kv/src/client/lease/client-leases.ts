import type { Clock } from "@quorate/runtime";
import { is, type OptionRules, required } from "@quorate/runtime/options/internal";
import { KvError, validate } from "../../kv-error.ts";
import type { Lease } from "../../lease/lease-table.ts";
import type { GrantLeaseResult, RevokeLeaseResult } from "../../operation-result.ts";
import type { GrantLease, RevokeLease } from "../../operation.ts";
import type { Reply, Request, TimeToLive } from "../../protocol/protocol.ts";
import { type Attempts, type Deadline, Abandoned, type Task } from "../attempts.ts";
import { CALL_RULES, NATURAL } from "../call-arguments.ts";
import type { CallOptions } from "../client-options.ts";
import { abandonedReadError } from "../read-task.ts";
import type { UniqueIds } from "../unique-ids.ts";
import type { WriteOutcome } from "../write-outcome.ts";
import { ClientLease, type KvLease, type LeaseOwner } from "./client-lease.ts";
import { leaseNotFound, KeepAliveTask, settle } from "./keep-alive-task.ts";
import { KeepAliver } from "./keep-aliver.ts";

/** Options for `grantLease`. */
export interface GrantLeaseOptions extends CallOptions {
  /** TTL in seconds, as an integer. The store raises it to its `minLeaseTtlSeconds`. */
  readonly ttlSeconds: number;
  /**
   * The lease's ID, up to 2^53 - 1, which no existing lease may have. 0 generates a random ID.
   *
   * @default 0
   */
  readonly id?: number;
  /**
   * Renew the lease automatically after each third of its TTL, until it is lost.
   *
   * @default true
   */
  readonly keepAlive?: boolean;
}

const GRANT_RULES: OptionRules<GrantLeaseOptions> = {
  ...CALL_RULES,
  ttlSeconds: required(NATURAL),
  id: NATURAL,
  keepAlive: is.boolean,
};

/** The client operations that leases need. */
export interface LeaseCalls {
  readonly attempts: Attempts;
  readonly clock: Clock;
  readonly timeoutMs: number;
  deadline(call: CallOptions): Deadline;
  grant(command: GrantLease, call: CallOptions): Promise<WriteOutcome<GrantLeaseResult>>;
  revoke(command: RevokeLease, call: CallOptions): Promise<WriteOutcome<RevokeLeaseResult>>;
  /** Runs `call` within the `maxInflight` limit. @throws {KvError} `overloaded`. */
  counted<T>(deadline: Deadline, call: () => Promise<T>): Promise<T>;
}

/** Grants and tracks the leases of one client. */
export class ClientLeases implements LeaseOwner {
  readonly #calls: LeaseCalls;
  readonly #ids: UniqueIds;
  readonly #keepAliver: KeepAliver;
  readonly #held = new Set<ClientLease>();
  #isStopped = false;

  constructor(calls: LeaseCalls, ids: UniqueIds) {
    this.#calls = calls;
    this.#ids = ids;
    this.#keepAliver = new KeepAliver(calls.attempts, calls.clock, calls.timeoutMs);
  }

  async grant(options: GrantLeaseOptions): Promise<KvLease> {
    const checked = validate.options("grantLease", options, GRANT_RULES);
    const { ttlSeconds, id: chosenId, keepAlive = true, ...call } = checked;
    // The store would derive an ID from the log index, and so repeat its IDs after a wipe.
    const id = chosenId || this.#ids.next();
    const { clock } = this.#calls;
    // Any attempt may be the one that grants the lease, so the TTL counts from before the first.
    const sentAtMs = clock.now();
    const outcome = await this.#calls.grant({ kind: "grant-lease", lease: id, ttlSeconds }, call);
    if (outcome.kind !== "committed") throw grantError(outcome, call.signal);
    const { lease, ttlSeconds: granted } = outcome.result;
    const held = new ClientLease({ id: lease, ttlSeconds: granted }, sentAtMs, this, clock);
    if (this.#isStopped) held.lose(stopped());
    if (held.lost.aborted) return held;
    this.#held.add(held);
    if (keepAlive) this.#keepAliver.add(held);
    return held;
  }

  async keepAliveOnce(lease: ClientLease, call: CallOptions): Promise<number> {
    const task = new KeepAliveTask(() => [lease], this.#calls.clock, {
      maxAttemptMs: Infinity,
      retriesExpired: true,
    });
    const result = await this.#run(task, call);
    settle(result);
    const [renewal] = result.renewals;
    // The reply may have revealed that the store was replaced.
    lease.lost.throwIfAborted();
    if (typeof renewal === "number") return renewal;
    throw leaseNotFound(lease.id);
  }

  revoke({ id }: ClientLease, call: CallOptions): Promise<WriteOutcome<RevokeLeaseResult>> {
    return this.#calls.revoke({ kind: "revoke-lease", lease: id }, call);
  }

  remove(lease: ClientLease): void {
    this.#held.delete(lease);
    this.#keepAliver.delete(lease);
  }

  async all(call: CallOptions): Promise<readonly Lease[]> {
    const task = queryTask("leases", (timeoutMs) => ({ kind: "leases", timeoutMs }));
    const { leases } = await this.#run(task, call);
    return leases;
  }

  async timeToLive(lease: number, call: CallOptions): Promise<TimeToLive | undefined> {
    const kind = "time-to-live";
    try {
      const task = queryTask(kind, (timeoutMs) => ({ kind, timeoutMs, lease }));
      const reply = await this.#run(task, call);
      return reply.lease;
    } catch (error) {
      if (error instanceof KvError && error.code === "lease-not-found") return undefined;
      throw error;
    }
  }

  /** Drops all leases. A lease with the same ID in the new store may have other keys or owners. */
  storeReplaced(): void {
    for (const lease of Array.from(this.#held)) {
      const message = `lease ${lease.id} was lost because the store was wiped, restored or recovered`;
      lease.lose(new KvError("lease-not-found", message, { isStoreReplaced: true }));
    }
  }

  /** Stops all renewals. The leases remain in the store until they expire. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    for (const lease of Array.from(this.#held)) lease.lose(stopped());
    await this.#keepAliver.stop();
  }

  #run<R extends object>(task: Task<R>, call: CallOptions): Promise<R> {
    const deadline = this.#calls.deadline(call);
    return this.#calls.counted(deadline, async () => {
      const result = await this.#calls.attempts.run(task, deadline);
      if (result instanceof Abandoned) throw abandonedReadError(result, call.signal);
      return result;
    });
  }
}

/** Builds the task for a read-only request whose reply has the given kind. */
function queryTask<K extends Reply["kind"]>(
  kind: K,
  request: (timeoutMs: number) => Request,
): Task<Extract<Reply, { readonly kind: K }>> {
  return {
    request,
    onReply: (reply) => {
      if (reply.kind === "refused") {
        throw new KvError(reply.code, `the store rejected the request: ${reply.code}`);
      }
      return reply.kind === kind ? (reply as Extract<Reply, { readonly kind: K }>) : undefined;
    },
    onError: () => undefined,
  };
}

function grantError(
  outcome: Exclude<WriteOutcome<unknown>, { readonly kind: "committed" }>,
  signal: AbortSignal | undefined,
): unknown {
  if (outcome.reason === "aborted") return signal?.reason;
  if (outcome.kind === "unknown") {
    return new KvError("unknown", `the lease may have been granted: ${outcome.reason}`);
  }
  return new KvError(outcome.reason, `the lease was not granted: ${outcome.reason}`);
}

function stopped(): KvError {
  return new KvError("stopped", "the client was stopped");
}

import type { ContenderStatus } from "../store/coordination-store.ts";

/** An action for the driver. */
export type AcquisitionEffect =
  | { readonly kind: "join" }
  /** Read which contenders are ahead. */
  | { readonly kind: "read" }
  /** Call `retry` after a backoff delay. */
  | { readonly kind: "backoff" }
  /** Call `woken` when this contender may have left. */
  | { readonly kind: "watch"; readonly ref: string }
  /** Hand this contender to the semaphore's watcher, and call `permitsDecided` with the verdict. */
  | {
      readonly kind: "await-permits";
      readonly token: bigint;
      readonly alongside: ContenderStatus["alongside"];
    }
  /** Remove the contender. Without a token, also block any join that is still in flight. */
  | { readonly kind: "leave"; readonly token: bigint | undefined }
  | { readonly kind: "finish"; readonly result: AcquisitionResult };

/** The result of a successful acquisition. */
export interface Admitted {
  readonly kind: "admitted";
  readonly token: bigint;
  readonly ref: string;
  /** The contenders ahead that share the lock, nearest first. */
  readonly alongside: readonly string[];
  /** True if a join had an unknown outcome. The place must then be left without a token. */
  readonly hasUnknownJoin: boolean;
}

/**
 * - `failed`: a request failed permanently.
 * - `gone`: the contender is no longer in the queue, although this process did not remove it.
 * - `refused`: the store does not know the session.
 * - `cancelled`: the caller timed out, aborted or stopped.
 * - `session-ended`: the session ended locally.
 */
export type AcquisitionResult =
  | Admitted
  | { readonly kind: "failed" | "gone" | "refused" | "cancelled" | "session-ended" };

/** The decision of a semaphore's watcher about one waiter. */
export type PermitVerdict = Pick<Admitted, "alongside"> | "failed" | "gone";

type State = "joining" | "reading" | "waiting" | "finished";

const NOTHING: readonly AcquisitionEffect[] = [];

/**
 * The state machine of one wait for a lock. It joins the queue, watches the nearest
 * blocking contender, and reads its own position again each time it is woken.
 *
 * A wake-up alone never grants the lock, because the waiter's own entry may have expired by then.
 * K. Kingsbury, "Jepsen: etcd 3.4.3", 2020, found that bug. Watching only the predecessor avoids a
 * thundering herd, as in ZooKeeper's lock recipe (P. Hunt et al., USENIX ATC 2010, §2.4).
 */
export class AcquisitionCore {
  readonly #isSemaphore: boolean;
  #state: State = "joining";
  #joined: Pick<ContenderStatus, "token" | "ref"> | undefined;
  /** A failed join can still arrive, even after its retry was granted and released. */
  #hasUnknownJoin = false;

  constructor(isSemaphore: boolean) {
    this.#isSemaphore = isSemaphore;
  }

  get isFinished(): boolean {
    return this.#state === "finished";
  }

  start(): readonly AcquisitionEffect[] {
    return [{ kind: "join" }];
  }

  joined({ token, ref, ahead, alongside }: ContenderStatus): readonly AcquisitionEffect[] {
    if (this.#state !== "joining") return NOTHING;
    this.#joined = { token, ref };
    if (!this.#isSemaphore || ahead.length === 0) return this.#decide(ahead);
    this.#state = "waiting";
    return [{ kind: "await-permits", token, alongside }];
  }

  /** A read returned the blocking contenders ahead. */
  standing(ahead: readonly string[]): readonly AcquisitionEffect[] {
    return this.#state === "reading" ? this.#decide(ahead) : NOTHING;
  }

  permitsDecided(verdict: PermitVerdict): readonly AcquisitionEffect[] {
    if (this.#state !== "waiting") return NOTHING;
    if (typeof verdict === "string") return this.#leave({ kind: verdict });
    return this.#admit(verdict.alongside);
  }

  /** The store does not know the contender (`gone`) or the session (`refused`). */
  lost(kind: "gone" | "refused"): readonly AcquisitionEffect[] {
    if (this.#state === "finished") return NOTHING;
    return kind === "gone" ? this.#leave({ kind }) : this.#finish({ kind });
  }

  /** The watched contender may have left. */
  woken(): readonly AcquisitionEffect[] {
    if (this.#state !== "waiting") return NOTHING;
    this.#state = "reading";
    return [{ kind: "read" }];
  }

  /** A store call failed. */
  failed(isRetryable: boolean): readonly AcquisitionEffect[] {
    if (this.#state === "finished") return NOTHING;
    if (this.#state === "joining") this.#hasUnknownJoin = true;
    return isRetryable ? [{ kind: "backoff" }] : this.#leave({ kind: "failed" });
  }

  /** The backoff delay has elapsed. */
  retry(): readonly AcquisitionEffect[] {
    if (this.#state === "joining") return [{ kind: "join" }];
    return this.#state === "reading" ? [{ kind: "read" }] : NOTHING;
  }

  cancel(): readonly AcquisitionEffect[] {
    if (this.#state === "joining") this.#hasUnknownJoin = true;
    return this.#state === "finished" ? NOTHING : this.#leave({ kind: "cancelled" });
  }

  /** No leave is sent, because the store removes the contender together with its session. */
  sessionEnded(): readonly AcquisitionEffect[] {
    return this.#state === "finished" ? NOTHING : this.#finish({ kind: "session-ended" });
  }

  #decide([blocker]: readonly string[]): readonly AcquisitionEffect[] {
    if (blocker === undefined) return this.#admit([]);
    this.#state = "waiting";
    return [{ kind: "watch", ref: blocker }];
  }

  #admit(alongside: readonly string[]): readonly AcquisitionEffect[] {
    if (!this.#joined) throw new Error("a contender cannot be admitted before it has joined");
    const { token, ref } = this.#joined;
    const hasUnknownJoin = this.#hasUnknownJoin;
    return this.#finish({ kind: "admitted", token, ref, alongside, hasUnknownJoin });
  }

  #leave(result: AcquisitionResult): readonly AcquisitionEffect[] {
    const token = this.#hasUnknownJoin ? undefined : this.#joined?.token;
    return [{ kind: "leave", token }, ...this.#finish(result)];
  }

  #finish(result: AcquisitionResult): readonly AcquisitionEffect[] {
    this.#state = "finished";
    return [{ kind: "finish", result }];
  }
}

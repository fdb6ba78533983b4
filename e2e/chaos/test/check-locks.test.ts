import { LockLost, type LossCause } from "@quorate/distributed-lock";
import { describe, expect, it } from "vitest";
import { WriteHistory } from "../src/workloads/write-history.ts";
import { checkLocks } from "../src/workloads/check-locks.ts";
import { LockHistory } from "../src/workloads/lock-history.ts";
import type { WatchedPut } from "../src/workloads/prefix-watcher.ts";

/** A client's handle on lock `m`, valid until `lose` is called. */
class FakeLock {
  readonly name = "m";
  readonly token: bigint;
  validUntil = 100;
  readonly #lost = new AbortController();

  constructor(token: number) {
    this.token = BigInt(token);
  }

  get isValid(): boolean {
    return !this.#lost.signal.aborted;
  }

  get signal(): AbortSignal {
    return this.#lost.signal;
  }

  lose(cause: LossCause): void {
    this.#lost.abort(new LockLost(cause, "simulated loss"));
  }
}

/** A synthetic run: the lock's holders, their writes, and which writes were stored. */
class Run {
  nowMs = 0;
  #sequence = 0;
  readonly #watched: WatchedPut[] = [];
  readonly #now = (): number => this.#sequence++;
  readonly history = new LockHistory(this.#now, { now: () => this.nowMs });
  readonly #writes = new WriteHistory(this.#now);

  acquire(client: string, token: number): FakeLock {
    const held = new FakeLock(token);
    this.history.completeAcquire(this.history.invokeAcquire(client, "m"), held);
    return held;
  }

  release(client: string, held: FakeLock): void {
    const release = this.history.invokeRelease(client, held);
    if (release !== undefined) this.history.completeRelease(release);
  }

  write(client: string, held: FakeLock, outcome: "accepted" | "refused"): void {
    const text = `${client}.${this.#sequence}`;
    const handle = this.#writes.invoke(text);
    this.history.completeUse(this.history.invokeUse(client, held), outcome);
    this.#writes.settle(handle, outcome === "accepted");
    if (outcome === "accepted") this.store(held, text);
  }

  /** Records a write as stored. */
  store({ token }: FakeLock, text: string): void {
    const revision = this.#watched.length + 1;
    this.#watched.push({ key: "guarded/m", value: `${token} ${text}`, revision });
  }

  get violations(): readonly string[] {
    const { operations } = this.history;
    const { violations } = checkLocks({
      operations,
      invoked: this.#writes.writes,
      watched: this.#watched,
    });
    return [...this.history.violations, ...violations];
  }
}

describe("checkLocks", () => {
  it("accepts sequential holders whose stale writes are fenced", () => {
    const run = new Run();
    const first = run.acquire("a", 3);
    run.write("a", first, "accepted");
    run.release("a", first);
    const second = run.acquire("b", 5);
    run.write("b", second, "accepted");
    second.lose("unreachable");
    const third = run.acquire("c", 9);
    run.write("b", second, "accepted"); // stale, but no newer holder has written yet
    run.write("c", third, "accepted");
    run.write("b", second, "refused");
    run.history.abandon(third);
    run.release("d", run.acquire("d", 10));
    expect(run.violations).toEqual([]);
    expect(run.history.losses).toEqual({ unreachable: 1, expired: 0, revoked: 0 });
  });

  it("allows indeterminate operations to succeed or fail", () => {
    const run = new Run();
    const first = run.acquire("a", 3);
    run.history.invokeUse("a", first); // no response
    run.history.invokeRelease("a#1", first); // no response
    const second = run.acquire("b", 4);
    run.history.failAcquire(run.history.invokeAcquire("c", "m"));
    run.write("b", second, "accepted");
    expect(run.violations).toEqual([]);
  });

  it("detects a write accepted with a stale fencing token", () => {
    const run = new Run();
    const first = run.acquire("a", 3);
    first.lose("unreachable");
    run.write("b", run.acquire("b", 4), "accepted");
    run.write("a", first, "accepted");
    expect(run.violations).toEqual([
      'm: cannot linearize {"op":"use","key":"m","value":3}',
      expect.stringMatching(/^m: a\.\d+ with token 3 was accepted after token 4$/),
    ]);
  });

  it("detects a stale write whose outcome is unknown to its client", () => {
    const run = new Run();
    const first = run.acquire("a", 3);
    first.lose("unreachable");
    run.write("b", run.acquire("b", 4), "accepted");
    run.history.invokeUse("a", first);
    run.store(first, "late");
    expect(run.violations).toContain("m: late with token 3 was accepted after token 4");
  });

  it("detects non-monotonic fencing tokens", () => {
    const run = new Run();
    run.release("a", run.acquire("a", 7));
    run.release("b", run.acquire("b", 6));
    expect(run.violations).toHaveLength(1);
  });

  it("detects a lock granted while another client still holds it", () => {
    const run = new Run();
    run.acquire("a", 3);
    run.acquire("b", 4);
    expect(run.violations).toHaveLength(1);
  });

  it("detects a write that is fenced although no newer token exists", () => {
    const run = new Run();
    run.write("a", run.acquire("a", 3), "refused");
    expect(run.violations).toHaveLength(1);
  });

  it("detects a lost write", () => {
    const run = new Run();
    const held = run.acquire("a", 3);
    run.write("a", held, "accepted");
    const { operations } = run.history;
    const invoked = [{ name: "a.1", call: 0, return: 1 }];
    const { violations } = checkLocks({ operations, invoked, watched: [] });
    expect(violations).toEqual(["a.1 was acknowledged but never delivered"]);
  });

  it("detects a session that expires before its holder's deadline", () => {
    const run = new Run();
    const early = run.acquire("a", 3);
    run.nowMs = 60;
    early.validUntil = 150;
    run.history.pollLocks();
    early.lose("expired");
    run.nowMs = 120;
    run.history.pollLocks();
    expect(run.violations).toEqual(["m, token 3: the store expired its session 30 ms too early"]);
  });
});

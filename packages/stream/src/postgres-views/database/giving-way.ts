import { pause } from "@quorate/runtime";
import { blockedProcess } from "../../connectors/postgres/changes/blocked-process.ts";
import { Session } from "../../connectors/postgres/changes/session.ts";
import type { ViewsSettings } from "../definition/views-options.ts";
import { CALLER } from "./setup-error.ts";

/** Well below the default `deadlock_timeout` of 1 s, after which the server could abort the other side. */
const CHECK_MS = 200;

export interface LockHolder {
  /** Returns the server process that does the work, once it is connected. */
  pid(): string | undefined;
  readonly signal: AbortSignal;
  /** Called before that process is terminated. */
  onBlocking(blockedPid: number): void;
  onTerminated(): void;
}

/**
 * Settles like `work`. In the meantime, it terminates the server process that does the work if that
 * process blocks another one, such as a migration of the application. The checks use a connection
 * of their own, which is opened only if the work lasts longer than `CHECK_MS`.
 */
export async function givingWay<T>(
  { pool, clock }: ViewsSettings,
  holder: LockHolder,
  work: Promise<T>,
): Promise<T> {
  const done = new AbortController();
  const signals = [done.signal, holder.signal];
  const isWorking = async (): Promise<boolean> => {
    await pause(clock, CHECK_MS, signals);
    return !signals.some(({ aborted }) => aborted);
  };
  const watch = async (observer: Session): Promise<void> => {
    await observer.connect();
    // Only the role that has logged in may terminate its processes.
    await observer.command("SET ROLE NONE");
    do {
      const pid = holder.pid();
      const blocked = pid === undefined ? undefined : await blockedProcess(observer, pid);
      if (blocked === undefined || done.signal.aborted) continue;
      holder.onBlocking(blocked);
      // A process that waits for a lock would not notice a closed socket.
      await observer.command(`SELECT pg_terminate_backend(${pid})`).catch(() => {});
      holder.onTerminated();
    } while (await isWorking());
  };
  const keepWatching = async (): Promise<void> => {
    while (await isWorking()) {
      const observer = new Session(pool, CALLER);
      const close = (): void => observer.close();
      for (const signal of signals) signal.addEventListener("abort", close);
      // An outage also fails the work, which reports it.
      await watch(observer).catch(() => {});
      for (const signal of signals) signal.removeEventListener("abort", close);
      close();
    }
  };
  void keepWatching();
  try {
    return await work;
  } finally {
    done.abort();
  }
}

/**
 * Distributed locks with fencing tokens, on any store that provides sessions and ordered queues.
 *
 * @example
 * ```ts
 * import { createLocks } from "@quorate/distributed-lock";
 * import { createMemoryStore } from "@quorate/distributed-lock/memory";
 *
 * await using locks = createLocks(createMemoryStore());
 * {
 *   await using held = await locks.mutex("orders/7").acquire({ waitMs: 1_000 });
 *   console.log(`send fencing token ${held.token} with each write`);
 * }
 * ```
 *
 * @packageDocumentation
 */
export { createLocks, type LocksDependencies } from "./create-locks.ts";
export type { LocksOptions } from "./options.ts";
export type { Locks, ReadWriteLock } from "./locks.ts";
export type { ElectionMetrics, LockMetrics } from "./lock-metrics.ts";
export type {
  ForceOptions,
  ListOptions,
  Lock,
  LockContender,
  PermitOptions,
  Semaphore,
} from "./recipes/lock.ts";
export type { HeldMutexes, Mutexes } from "./recipes/mutexes.ts";
export type { Election } from "./recipes/election.ts";
export { type LeadingOptions, whileLeading } from "./recipes/while-leading.ts";
export type { OnceBody, OnceOptions, OnceResult } from "./once/run-once.ts";
export type { Tick } from "./once/tick.ts";
export type { Barrier } from "./recipes/barrier.ts";
export type { AcquireOptions, WaitOptions } from "./acquire/acquire-options.ts";
export type { HeldLock } from "./acquire/held-lock.ts";
export type { LockSession, SessionEvent } from "./session/lock-session.ts";
export { FencedResource, type FenceState, type FencingCredentials } from "./fenced-resource.ts";
export {
  Aborted,
  AcquireTimeout,
  LockError,
  type LockErrorCode,
  LockLost,
  type LossCause,
} from "./lock-error.ts";
export type {
  Admission,
  AdmissionRequest,
  Blockers,
  Contender,
  CoordinationStore,
  Departure,
  JoinRequest,
  ContenderKey,
  Renewal,
  Role,
  ContenderStatus,
  StoreCall,
  StoreSession,
} from "./store/coordination-store.ts";
export type { Guarantees } from "./store/guarantees.ts";

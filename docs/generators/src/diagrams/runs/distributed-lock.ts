import assert from "node:assert/strict";
import {
  type CoordinationStore,
  createLocks,
  FencedResource,
  type HeldLock,
  type Locks,
} from "@quorate/distributed-lock";
import { createMemoryStore } from "@quorate/distributed-lock/memory";
import { type Clock, seededRandom } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";
import { Sequence } from "../sequence.ts";

const STORE = "store";

export async function lockQueue(): Promise<string> {
  const sequence = new Sequence(["A", STORE, "B"]);
  const clock = new VirtualClock();
  const { first, second, stop } = await contend(sequence, clock, clock);
  await clock.until(first.release());
  assert((await clock.until(second)).token > first.token);
  const svg = sequence.draw("A lock passes from one process to the next");
  await stop();
  return svg;
}

export async function lockPausedHolder(): Promise<string> {
  const sequence = new Sequence(["A", STORE, "B", "database"]);
  const clock = new VirtualClock();
  // Time passes for a paused process, but its timers do not fire.
  const paused: Clock = {
    now: () => clock.now(),
    wallTime: () => clock.wallTime(),
    setTimer: (delayMs, fire) => new VirtualClock().setTimer(delayMs, fire),
  };
  const { first, second, stop } = await contend(sequence, clock, paused);
  const database = new FencedResource();
  const write = (writer: string, lock: HeldLock): boolean => {
    sequence.message(writer, "database", `write, token ${lock.token}`);
    const isAccepted = database.accepts(lock);
    const verdict = isAccepted ? "accepted" : `rejected: has\nseen ${database.state.largestSeen}`;
    sequence.note("database", verdict, isAccepted ? "green" : "red");
    return isAccepted;
  };

  assert(first.isValid);
  sequence.note("A", "is paused just\nbefore its write", "red");
  sequence.heading("A's session expires after 10 s");
  const next = await clock.until(second);
  assert.equal(Math.round(clock.now() / 1_000), 10);
  assert(write("B", next));
  sequence.note("A", "resumes", "red");
  assert(!write("A", first));
  const svg = sequence.draw("A fencing token stops the write of a paused holder");
  await stop();
  return svg;
}

/** Lets A acquire a lock, and B wait for it. */
async function contend(
  sequence: Sequence,
  clock: VirtualClock,
  clockOfA: Clock,
): Promise<{ first: HeldLock; second: Promise<HeldLock>; stop(this: void): Promise<unknown> }> {
  const store = createMemoryStore({ clock });
  const a = recordedLocks("A", store, sequence, clockOfA);
  const b = recordedLocks("B", store, sequence, clock);
  const acquire = async (name: string, locks: Locks): Promise<HeldLock> => {
    const lock = await locks.mutex("orders").acquire();
    sequence.note(name, "holds the lock", "green");
    return lock;
  };
  const first = await clock.until(acquire("A", a));
  const second = acquire("B", b);
  for (let step = 0; step < 10; step++) await clock.advance(1);
  return { first, second, stop: () => clock.until(Promise.all([a.stop(), b.stop()])) };
}

/** Creates the locks of one process, and records its operations on the queue. */
function recordedLocks(
  name: string,
  store: CoordinationStore,
  sequence: Sequence,
  clock: Clock,
): Locks {
  const recorded: CoordinationStore = {
    guarantees: store.guarantees,
    openSession: (ttlMs) => store.openSession(ttlMs),
    keepAlive: (session) => store.keepAlive(session),
    closeSession: (session) => store.closeSession(session),
    contenders: (queue, limit) => store.contenders(queue, limit),
    whenJoined: (queue, call) => store.whenJoined(queue, call),
    async join(request) {
      sequence.message(name, STORE, "join");
      const status = await store.join(request);
      assert(status !== "refused");
      sequence.message(STORE, name, `token ${status.token}, ${status.ahead.length} ahead`);
      return status;
    },
    async whenGone(queue, ref, call) {
      await store.whenGone(queue, ref, call);
      sequence.message(STORE, name, "A has left");
    },
    async standing(place, blockers) {
      sequence.message(name, STORE, "read the queue");
      const status = await store.standing(place, blockers);
      assert(status !== "gone");
      sequence.message(STORE, name, `${status.ahead.length} ahead`);
      return status;
    },
    leave(place, token) {
      sequence.message(name, STORE, "leave");
      return store.leave(place, token);
    },
  };
  return createLocks(recorded, {}, { clock, random: seededRandom(name) });
}

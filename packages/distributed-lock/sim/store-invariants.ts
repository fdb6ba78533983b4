import type { StoreState } from "../src/core/store-state.ts";
import type { Contender } from "../src/index.ts";

/** Checks that the queues, the sessions and the next deadline agree. Changes nothing. */
export function checkStoreInvariants(state: StoreState): void {
  const queued = new Set<Contender>();
  const tokens = new Set<bigint>();
  for (const queue of state.queues()) {
    const contenders = state.contenders(queue, Infinity, -Infinity);
    if (contenders.length === 0) violated(`the empty queue ${queue} is retained`);
    let previous = 0n;
    for (const contender of contenders) {
      const { token } = contender;
      if (token <= previous) violated(`token ${token} follows ${previous} in ${queue}`);
      if (tokens.has(token)) violated(`token ${token} is in two queues`);
      previous = token;
      tokens.add(token);
      queued.add(contender);
    }
  }
  for (const [id, { deadlineMs, contenders, refused }] of state.sessions) {
    if (deadlineMs < state.nextDeadlineMs) violated(`session ${id} would expire late`);
    for (const [place, contender] of contenders) {
      const { token, queue } = contender;
      if (refused.has(place)) violated(`session ${id} holds a place in ${queue} that it has left`);
      if (!queued.delete(contender)) violated(`token ${token} of session ${id} is not in ${queue}`);
    }
  }
  for (const { token, queue } of queued) violated(`token ${token} in ${queue} has no session`);
}

function violated(message: string): never {
  throw new Error(`invariant violated: ${message}`);
}

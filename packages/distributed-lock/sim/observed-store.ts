import type { CoordinationStore, ContenderKey, StoreCall } from "../src/index.ts";
import type { StoreObserver } from "./store-observer.ts";

/**
 * Reports a client's calls to the oracle, for a store whose server cannot be observed. A call that
 * removes contenders is reported when it is sent, because it can take effect at any later time.
 * Other writes are reported on success, with the time at which they were sent as a lower bound.
 */
export function observed(
  store: CoordinationStore,
  client: string,
  worldMs: () => number,
  observer: StoreObserver,
): CoordinationStore {
  const reportNow = (method: string, ...values: readonly unknown[]): void =>
    observer.called(client, { method, values }, undefined, worldMs());
  const reportOnSuccess = async <R>(
    method: string,
    values: readonly unknown[],
    call: Promise<R>,
  ): Promise<R> => {
    const sentAtMs = worldMs();
    const result = await call;
    observer.called(client, { method, values }, result, sentAtMs);
    return result;
  };
  return {
    guarantees: store.guarantees,
    openSession: (ttlMs, call) =>
      reportOnSuccess("openSession", [ttlMs], store.openSession(ttlMs, call)),
    keepAlive: (id, call) => reportOnSuccess("keepAlive", [id], store.keepAlive(id, call)),
    closeSession: (id, call) => {
      reportNow("closeSession", id);
      return store.closeSession(id, call);
    },
    join: (request, call) => reportOnSuccess("join", [request], store.join(request, call)),
    joinIfFree: (request, call) => store.joinIfFree!(request, call),
    standing: (place, blockers, call) => store.standing(place, blockers, call),
    leave: (place: ContenderKey, token: bigint | undefined, call?: StoreCall) => {
      reportNow("leave", place, token ?? null);
      return store.leave(place, token, call);
    },
    contenders: (queue, limit, call) => store.contenders(queue, limit, call),
    whenGone: (queue, ref, call) => store.whenGone(queue, ref, call),
    whenJoined: (queue, call) => store.whenJoined(queue, call),
  };
}

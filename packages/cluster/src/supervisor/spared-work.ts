/** Marks the work that the watchdog must not kill, however long it blocks the event loop. */
import { createHook, executionAsyncResource } from "node:async_hooks";

/**
 * Above zero during such work: a node counts its pending `spareDuring` calls here, and a service
 * sets 0 or 1 before each callback. It is shared with the watchdog's thread, which cannot query a
 * main thread that is in a native call.
 */
export const spared: Int32Array = new Int32Array(new SharedArrayBuffer(4));

/** Spares a node until `work` has settled. */
export async function spareDuring(work: () => Promise<void>): Promise<void> {
  Atomics.add(spared, 0, 1);
  try {
    await work();
  } finally {
    Atomics.sub(spared, 0, 1);
  }
}

interface TrackedRequest {
  isPending: boolean;
}

const REQUEST = Symbol("request");
type Resource = { [REQUEST]?: TrackedRequest | undefined };

let isTracking = false;
/** The request that started the code that is running. */
let current: TrackedRequest | undefined;

function enter(request: TrackedRequest | undefined): void {
  current = request;
  spared[0] = request?.isPending ? 0 : 1;
}

/** From now on, spares a service except while it runs the code of a request without a response. */
export function spareOutsideRequests(): void {
  if (isTracking) return;
  isTracking = true;
  enter(undefined);
  const outer: (TrackedRequest | undefined)[] = [];
  // `AsyncLocalStorage` does not report when the context changes.
  createHook({
    init(_id, _type, _trigger, resource: Resource) {
      resource[REQUEST] = current;
    },
    before() {
      outer.push(current);
      enter((executionAsyncResource() as Resource)[REQUEST]);
    },
    after() {
      current = outer.pop();
      // After an outermost callback, `spared` stays as it is until the next one starts. Otherwise a
      // request that blocks the loop with an endless chain of promises would be spared in between.
      if (outer.length > 0) enter(current);
    },
  }).enable();
}

/** Calls a handler. The code that it starts belongs to a pending request until it has settled. */
export function asRequest<T>(handle: () => Promise<T>): Promise<T> {
  if (!isTracking) return handle();
  const outer = current;
  const request = { isPending: true };
  const settle = (): void => void (request.isPending = false);
  enter(request);
  const response = handle();
  enter(outer);
  response.then(settle, settle);
  return response;
}

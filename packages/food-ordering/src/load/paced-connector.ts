import { setImmediate } from "node:timers/promises";
import { buildConnector } from "undici";

/**
 * Returns a connector that opens one connection in every second turn of the event loop.
 *
 * Under `quorate up`, the load shares its event loop with the gateway, which accepts one connection
 * in each turn. On a busy machine, a burst of connections would wait in the accept queue for
 * minutes, and so would every browser that connects after them.
 */
export function pacedConnector(): buildConnector.connector {
  const connect = buildConnector({});
  let turn = Promise.resolve();
  return (options, callback) => {
    turn = turn.then(() => setImmediate()).then(() => setImmediate());
    turn.then(() => connect(options, callback)).catch((error: Error) => callback(error, null));
  };
}

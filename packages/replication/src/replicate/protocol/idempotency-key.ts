import { requireThat } from "../../driver/node-options.ts";

const MAX_KEY_LENGTH = 255;

/**
 * The function that binds the actions of a node or a client to an idempotency key. It is stored
 * under their `actions`, so that a shallow copy of them works too.
 */
export const KEY_BINDERS: WeakMap<object, (key: string) => object> = new WeakMap();

export function isKey(key: unknown): key is string {
  return typeof key === "string" && key.length > 0 && key.length <= MAX_KEY_LENGTH;
}

/**
 * Returns the actions of a node or a client, bound to an idempotency key. Once a call with this key
 * has been applied, a repeat returns its result without running the action, on any node or client,
 * for the nodes' `keyRetentionMs`. A call with another action or other arguments rejects with
 * `key-reused`. A call whose action throws leaves the key free.
 *
 * @param source A node, a client, or the result of `withSignal`.
 * @param key From 1 to 255 characters. All callers and actions share one namespace.
 * @throws {ReplicationError} `invalid-option`.
 */
export function withIdempotencyKey<Source extends { readonly actions: object }>(
  source: Source,
  key: string,
): Pick<Source, "actions"> {
  const bind = KEY_BINDERS.get(source?.actions);
  requireThat(bind !== undefined, "withIdempotencyKey() needs a node or a client");
  requireThat(
    isKey(key),
    `an idempotency key must be a string of 1 to ${MAX_KEY_LENGTH} characters`,
  );
  return { actions: bind!(key) };
}

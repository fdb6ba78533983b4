/** Wraps a store's client, and overrides some of its methods. */
export function replaced(kv, overrides) {
  const calls = ["range", "read", "transaction", "watch"];
  return { ...Object.fromEntries(calls.map((call) => [call, kv[call].bind(kv)])), ...overrides };
}

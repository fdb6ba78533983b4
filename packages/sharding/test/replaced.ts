/** A store's client, with some calls replaced. */
export function replaced(kv, own) {
  const calls = ["range", "read", "transaction", "watch"];
  return { ...Object.fromEntries(calls.map((call) => [call, kv[call].bind(kv)])), ...own };
}

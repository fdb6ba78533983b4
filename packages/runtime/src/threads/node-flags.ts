/** Whether Node.js has one of these flags, on the command line or in `NODE_OPTIONS`. Threads inherit both. */
export function hasNodeFlag(...names: readonly string[]): boolean {
  // `NODE_OPTIONS` is split at spaces outside double quotes.
  const options = process.env["NODE_OPTIONS"]?.match(/(?:"(?:\\.|[^"\\])*"|[^ "])+/g) ?? [];
  return [...process.execArgv, ...options.map((word) => word.replaceAll('"', ""))].some((word) =>
    names.includes(word.split("=", 1)[0]!.replaceAll("_", "-")),
  );
}

/** Whether the flags of Node.js match, on the command line or in `NODE_OPTIONS`. Threads inherit both. */
export function hasNodeFlag(pattern: RegExp): boolean {
  return pattern.test([...process.execArgv, process.env["NODE_OPTIONS"]].join(" "));
}

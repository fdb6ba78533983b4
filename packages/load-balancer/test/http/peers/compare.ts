/**
 * Runs the cases of `cases.ts` through this proxy, @fastify/http-proxy and nginx, and prints the
 * differences as a Markdown table. Each proxy has its own process and its own endpoint.
 */
import { type Child, startChild } from "../../../bench/support/child.ts";
import { startNginx } from "../../../bench/support/nginx.ts";
import { type Case } from "./case.ts";
import { CASES, DIFFERENCES } from "./cases.ts";
import { exchange } from "./client.ts";
import { ScriptedEndpoint } from "./endpoint.ts";

/** Detects a hang. On loopback, every other exchange takes milliseconds. */
const TIMEOUT_MS = 2_000;

const PROXIES: Readonly<Record<string, (upstreamPort: number) => Promise<Child | undefined>>> = {
  "this proxy": (port) => startChild("./bench-proxy.ts", ["ours", String(port)]),
  "@fastify/http-proxy": (port) => startChild("./bench-proxy.ts", ["fastify", String(port)]),
  nginx: startNginx,
};

/** Returns the result of each case, or undefined if the proxy is not installed. */
async function resultsOf(name: string): Promise<ReadonlyMap<Case, string> | undefined> {
  const endpoint = new ScriptedEndpoint();
  const proxy = await PROXIES[name]?.(await endpoint.listen());
  const results = new Map<Case, string>();
  if (proxy) {
    for (const one of CASES) {
      const observed = await exchange(proxy.port, endpoint, one.client, one.reaction, TIMEOUT_MS);
      results.set(one, one.summarize(observed));
    }
    await proxy.stop();
  }
  await endpoint.close();
  return proxy && results;
}

/** Formats a table cell: ✓, or the unexpected results and how many cases had them. */
function cell(cases: readonly Case[], results: ReadonlyMap<Case, string>): string {
  const others = cases.filter((one) => results.get(one) !== one.expected);
  if (others.length === 0) return "✓";
  const summaries = [...new Set(others.map((one) => results.get(one)))].join("; ");
  return others.length === cases.length
    ? summaries
    : `${summaries} (${others.length} of ${cases.length})`;
}

const found = await Promise.all(
  Object.keys(PROXIES).map(async (name) => [name, await resultsOf(name)] as const),
);
const compared = found.flatMap(([name, results]) => (results ? [{ name, results }] : []));
const differing = CASES.filter((one) =>
  compared.some(({ results }) => results.get(one) !== one.expected),
);
console.log(`| requirement | ${compared.map(({ name }) => name).join(" | ")} |`);
console.log(`|---${"|---".repeat(compared.length)}|`);
for (const title of new Set(differing.map((one) => one.title))) {
  const cases = CASES.filter((one) => one.title === title);
  const cells = compared.map(({ results }) => cell(cases, results));
  console.log(`| ${title} | ${cells.join(" | ")} |`);
}
console.log(
  `\nAll agree in ${CASES.length - differing.length} of ${CASES.length} cases. This proxy deviates because:`,
);
for (const { title, reason } of DIFFERENCES) console.log(`- ${reason} (${title.split(":")[0]})`);

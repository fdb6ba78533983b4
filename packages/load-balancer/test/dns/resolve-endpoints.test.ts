import { seededRandom } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";
import * as fc from "fast-check";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import {
  type DnsResolver,
  resolveEndpoints,
  type ResolveEndpointsOptions,
  type SrvRecord,
} from "../../src/dns/index.ts";
import type { Endpoint } from "../../src/endpoint.ts";
import { createLoadBalancer } from "../../src/index.ts";
import { fixedRandom } from "../fixed-random.ts";

type Answer = readonly string[] | Error;

/** A resolver that returns the given responses in order and then repeats the last one. */
function scripted(answers: readonly Answer[]): DnsResolver & { queries: number } {
  const resolver = {
    queries: 0,
    resolve4: async () => {
      const answer = answers[Math.min(resolver.queries++, answers.length - 1)] ?? [];
      if (answer instanceof Error) throw answer;
      return answer;
    },
    resolve6: async () => {
      throw new Error("no AAAA");
    },
    resolveSrv: async () => {
      throw new Error("no SRV");
    },
  };
  return resolver;
}

function services(records: readonly SrvRecord[]): DnsResolver {
  return { ...scripted([]), resolveSrv: async () => records };
}

async function first(
  resolver: DnsResolver,
  options: Partial<ResolveEndpointsOptions>,
): Promise<readonly Endpoint[]> {
  for await (const snapshot of resolveEndpoints(
    { name: "orders.test", port: 80, ...options },
    { resolver },
  )) {
    return snapshot;
  }
  return [];
}

/** Collects snapshots in the background. */
function collect(answers: readonly Answer[], options: Partial<ResolveEndpointsOptions> = {}) {
  const clock = new VirtualClock();
  const resolver = scripted(answers);
  const stop = new AbortController();
  const seen: string[][] = [];
  const errors: [string, number][] = [];
  const done = (async () => {
    for await (const snapshot of resolveEndpoints(
      {
        name: "orders.test",
        port: 80,
        intervalMs: 10_000,
        signal: stop.signal,
        onError: (error, failures) => errors.push([error.message, failures]),
        ...options,
      },
      { resolver, clock, random: fixedRandom(0.5) },
    )) {
      seen.push(snapshot.map(({ host }) => host));
    }
  })();
  return { clock, resolver, stop, seen, errors, done };
}

/** A name server's responses by name and record type: addresses or an error code. */
type Zone = Record<string, { a?: readonly string[] | string; aaaa?: readonly string[] | string }>;

function serving(zone: Zone): DnsResolver {
  const answer = (name: string, type: "a" | "aaaa"): readonly string[] => {
    const entry = name in zone ? (zone[name]?.[type] ?? "ENODATA") : "ENOTFOUND";
    if (typeof entry !== "string") return entry;
    throw Object.assign(new Error(`query ${type} ${entry} ${name}`), { code: entry });
  };
  return {
    ...scripted([]),
    resolve4: async (name) => answer(name, "a"),
    resolve6: async (name) => answer(name, "aaaa"),
  };
}

/** Replaces the zone before each poll, and returns the balancer's hosts after each. */
async function hostsAfterPolls(
  name: string,
  records: "a" | "any",
  polls: readonly Zone[],
): Promise<readonly (readonly string[])[]> {
  const clock = new VirtualClock();
  const zone: Zone = {};
  const options = { name, port: 80, records, intervalMs: 1_000 };
  const endpoints = resolveEndpoints(options, {
    resolver: serving(zone),
    clock,
    random: fixedRandom(0.5),
  });
  const balancer = createLoadBalancer({ endpoints }, { clock });
  const seen: string[][] = [];
  for (const poll of polls) {
    for (const known of Object.keys(zone)) delete zone[known];
    Object.assign(zone, poll);
    if (seen.length === 0) await balancer.start();
    else await clock.advance(1_000);
    seen.push(balancer.endpoints.map(({ endpoint }) => endpoint.host));
  }
  await balancer.stop();
  return seen;
}

// Ignore this machine's search domains.
beforeEach(() => void vi.stubEnv("LOCALDOMAIN", ""));
afterEach(() => void vi.unstubAllEnvs());

describe("names and record types", () => {
  it("a failed query keeps the records of its type, and an empty response removes them", async () => {
    const both = { a: ["10.0.0.1", "10.0.0.2"], aaaa: ["fd00::1"] };
    const polls = [
      { "orders.test": both },
      { "orders.test": { ...both, a: "ESERVFAIL" } },
      { "orders.test": { a: ["10.0.0.2"], aaaa: "ETIMEOUT" } },
      { "orders.test": { a: "ESERVFAIL", aaaa: "ENODATA" } },
      {},
      { "orders.test": { aaaa: ["fd00::2"] } },
    ];
    expect(await hostsAfterPolls("orders.test", "any", polls)).toEqual([
      ["10.0.0.1", "10.0.0.2", "fd00::1"],
      ["10.0.0.1", "10.0.0.2", "fd00::1"],
      ["10.0.0.2", "fd00::1"],
      ["10.0.0.2", "fd00::1"],
      ["10.0.0.2", "fd00::1"],
      ["fd00::2"],
    ]);
  });

  it("a short name is found in the search domains, and a failed query does not switch domains", async () => {
    vi.stubEnv("LOCALDOMAIN", "shop.test other.test");
    const other = { "orders.other.test": { a: ["10.9.9.9"] } };
    const polls = [
      { "orders.shop.test": { a: ["10.0.0.1"] }, ...other },
      { "orders.shop.test": { a: "ESERVFAIL" }, ...other },
      { "orders.shop.test": { a: ["10.0.0.2"] }, ...other },
      other,
    ];
    expect(await hostsAfterPolls("orders", "a", polls)).toEqual([
      ["10.0.0.1"],
      ["10.0.0.1"],
      ["10.0.0.2"],
      ["10.9.9.9"],
    ]);
  });

  it("a search domain whose name server fails does not hide the others", async () => {
    vi.stubEnv("LOCALDOMAIN", "broken.test shop.test");
    const zone = {
      "orders.broken.test": { a: "ESERVFAIL" },
      "orders.shop.test": { a: ["10.0.0.1"] },
    };
    expect(await hostsAfterPolls("orders", "a", [zone])).toEqual([["10.0.0.1"]]);
  });

  it("while start() waits for records, explain() shows the DNS error", async () => {
    const clock = new VirtualClock();
    const zone: Zone = {};
    const options = { name: "orders", port: 80 };
    const endpoints = resolveEndpoints(options, {
      resolver: serving(zone),
      clock,
      random: fixedRandom(0.5),
    });
    const balancer = createLoadBalancer({ endpoints }, { clock });
    expect(balancer.explain().join()).toContain("start()");
    const started = balancer.start();
    await clock.advance(0);
    expect(balancer.explain()).toEqual([
      expect.stringContaining("endpoint"),
      expect.stringContaining("first snapshot"),
      "DNS failed in the latest poll: query a ENOTFOUND orders",
    ]);
    zone["orders"] = { a: ["10.0.0.1"] };
    await clock.until(started);
    expect(balancer.explain()).toEqual([]);
    await balancer.stop();
  });
});

describe("resolveEndpoints", () => {
  it("yields a snapshot when the records change, not when a server rotates them", async () => {
    const run = collect([["10.0.0.1", "10.0.0.2"], ["10.0.0.2", "10.0.0.1"], ["10.0.0.3"]]);
    await run.clock.advance(0);
    expect(run.seen).toEqual([["10.0.0.1", "10.0.0.2"]]);
    await run.clock.advance(10_000);
    expect(run.resolver.queries).toBe(2);
    expect(run.seen).toHaveLength(1);
    await run.clock.advance(10_000);
    expect(run.seen.at(-1)).toEqual(["10.0.0.3"]);
    run.stop.abort();
    await run.done;
  });

  it("a failure keeps the last snapshot, is reported, and is retried sooner", async () => {
    const refused = new Error("queryA ESERVFAIL orders.test");
    const run = collect([["10.0.0.1"], refused, refused, ["10.0.0.1"], ["10.0.0.2"]]);
    await run.clock.advance(10_000);
    expect(run.errors).toEqual([[refused.message, 1]]);
    await run.clock.advance(1_000);
    expect(run.errors).toHaveLength(2);
    await run.clock.advance(2_000);
    expect(run.resolver.queries).toBe(4);
    expect(run.seen).toEqual([["10.0.0.1"]]);
    await run.clock.advance(10_000);
    expect(run.seen).toEqual([["10.0.0.1"], ["10.0.0.2"]]);
    run.stop.abort();
    await run.done;
  });

  it("retries back off up to the interval", async () => {
    const run = collect([new Error("down")], { intervalMs: 4_000 });
    await run.clock.advance(0);
    for (const waitMs of [1_000, 2_000, 4_000, 4_000]) {
      const before = run.resolver.queries;
      await run.clock.advance(waitMs - 1);
      expect(run.resolver.queries).toBe(before);
      await run.clock.advance(1);
      expect(run.resolver.queries).toBe(before + 1);
    }
    run.stop.abort();
    await run.done;
  });

  it("ends without an error when the signal aborts during a pause", async () => {
    const run = collect([["10.0.0.1"]]);
    await run.clock.advance(0);
    run.stop.abort(new Error("stop"));
    await expect(run.done).resolves.toBeUndefined();
  });

  it("ends immediately when the consumer returns while waiting, as a stopped balancer does", async () => {
    const clock = new VirtualClock();
    const resolver = scripted([["10.0.0.1"]]);
    const endpoints = resolveEndpoints({ name: "orders", port: 80 }, { resolver, clock });
    const iterator = endpoints[Symbol.asyncIterator]();
    await iterator.next();
    const next = iterator.next();
    await clock.advance(1);
    await iterator.return?.();
    expect(await next).toEqual({ done: true, value: undefined });
    expect(clock.now()).toBe(1);
  });

  it("ends when the signal aborts during a query, and ignores its later failure", async () => {
    let fail: (error: Error) => void = () => {};
    const resolver = {
      ...scripted([]),
      resolve4: () => new Promise<never>((_, reject) => (fail = reject)),
    };
    const stop = new AbortController();
    const options = { name: "orders.test", port: 80, signal: stop.signal };
    const iterator = resolveEndpoints(options, { resolver })[Symbol.asyncIterator]();
    const next = iterator.next();
    stop.abort();
    await expect(next).resolves.toMatchObject({ done: true });
    fail(new Error("too late")); // vitest fails the run on an unhandled rejection
    await new Promise(setImmediate);
  });

  it("pauses differ by at most 10 %", async () => {
    const delays: number[] = [];
    const clock = new VirtualClock();
    const recording = {
      now: () => clock.now(),
      wallTime: () => clock.wallTime(),
      setTimer: (delayMs: number, fire: () => void) => {
        delays.push(delayMs);
        return clock.setTimer(delayMs, fire);
      },
    };
    const stop = new AbortController();
    const options = { name: "orders.test", port: 80, intervalMs: 1_000 };
    const done = (async () => {
      for await (const _ of resolveEndpoints(
        { ...options, signal: stop.signal },
        { resolver: scripted([["10.0.0.1"]]), clock: recording, random: seededRandom(7) },
      )) {
        // Only the first poll yields a snapshot.
      }
    })();
    for (let poll = 0; poll < 50; poll++) await clock.advance(1_200);
    stop.abort();
    await done;
    expect(delays.length).toBeGreaterThan(40);
    expect(Math.min(...delays)).toBeGreaterThanOrEqual(900);
    expect(Math.max(...delays)).toBeLessThanOrEqual(1_100);
    expect(new Set(delays).size).toBeGreaterThan(40);
  });

  it("`any` uses one address family when the other fails, and brackets IPv6 in URLs", async () => {
    const both = { ...scripted([["10.0.0.1"]]), resolve6: async () => ["fd00::1"] };
    expect((await first(both, { records: "any" })).map(({ url }) => url)).toEqual([
      "http://10.0.0.1:80",
      "http://[fd00::1]:80",
    ]);
    const onlyV4 = await first(scripted([["10.0.0.1"]]), { records: "any" });
    expect(onlyV4).toHaveLength(1);
  });

  it("rejects options out of range, naming them", () => {
    for (const [options, named] of [
      [{ name: "" }, "name"],
      [{ name: "x" }, "port"],
      ["orders", "options object"],
      [{ name: "x", port: 80, records: "SRV" }, "records"],
      [{ name: "x", port: 80, scheme: "https" }, 'unknown option "scheme"'],
      [{ name: "x", port: 0 }, "port"],
      [{ name: "x", port: 80, intervalMs: 0 }, "intervalMs"],
    ] as const) {
      expect(() => resolveEndpoints(options as never)).toThrow(named);
    }
  });
});

describe("SRV records", () => {
  it("RFC 2782: lower priority first, as ranks; ports and weights are the record's", async () => {
    const records = [
      { name: "backup.test.", port: 81, priority: 20, weight: 5 },
      { name: "main.test", port: 80, priority: 10, weight: 60 },
    ];
    expect(await first(services(records), { records: "srv", protocol: "https" })).toEqual([
      {
        id: "backup.test:81",
        url: "https://backup.test:81",
        host: "backup.test",
        port: 81,
        weight: 5,
        priority: 1,
      },
      {
        id: "main.test:80",
        url: "https://main.test:80",
        host: "main.test",
        port: 80,
        weight: 60,
        priority: 0,
      },
    ]);
  });

  it('RFC 2782: a target of "." means that the service is not available', async () => {
    const none = services([{ name: ".", port: 0, priority: 0, weight: 0 }]);
    expect(await first(none, { records: "srv" })).toEqual([]);
  });

  it("RFC 2782: weight 0 gets a very small share, or an equal one if all weights are 0", async () => {
    const record = fc.record({
      name: fc.constantFrom("a", "b", "c", "d", "e"),
      port: fc.integer({ min: 1, max: 3 }),
      priority: fc.integer({ min: 0, max: 2 }),
      weight: fc.nat(3),
    });
    await fc.assert(
      fc.property(fc.uniqueArray(record, { selector: (r) => r.name }), async (records) => {
        const endpoints = await first(services(records), { records: "srv" });
        expect(endpoints).toHaveLength(records.length);
        for (const [at, endpoint] of endpoints.entries()) {
          const source = records.find(({ name }) => name === endpoint.host);
          for (const other of endpoints.slice(at + 1)) {
            const rival = records.find(({ name }) => name === other.host);
            if (!source || !rival) throw new Error("an endpoint matches no record");
            const byPriority = Math.sign(source.priority - rival.priority);
            const ranks = Math.sign((endpoint.priority ?? 0) - (other.priority ?? 0));
            expect(ranks).toBe(byPriority);
            if (byPriority !== 0) continue;
            const weights = Math.sign((endpoint.weight ?? 0) - (other.weight ?? 0));
            expect(weights).toBe(Math.sign(source.weight - rival.weight));
          }
        }
      }),
    );
  });
});

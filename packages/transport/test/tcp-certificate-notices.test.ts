import { setLogger } from "@quorate/runtime";
import { renderMetrics } from "@quorate/runtime/metrics";
import { createAuthority } from "@quorate/servers/certificates";
import { beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import type { TcpTransport, TlsOptions } from "../src/tcp/index.ts";
import { tcpClient, tcpNode } from "./tcp-node.ts";

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
const NOW_MS = Math.floor(Date.now() / 1_000) * 1_000;
const days = (from: number, to: number) => ({
  from: new Date(NOW_MS + from * DAY_MS),
  to: new Date(NOW_MS + to * DAY_MS),
});
const root = await createAuthority(days(-1, 3_650));
const other = await createAuthority(days(-1, 3_650));
const ending = await createAuthority(days(-3_650, 20));
const good = await root.issue("alice", days(0, 365));
const foreign = await other.issue("alice", days(0, 365));
const ofEnding = await ending.issue("alice", days(0, 365));

const warnings: string[] = [];
beforeEach(() => {
  warnings.length = 0;
  const warn = ({ code }: { code: string }, message: string) =>
    void warnings.push(`${code} ${message}`);
  setLogger({ warn, error: warn });
  return () => setLogger(undefined);
});

async function startInFakeTime(tls: TlsOptions): Promise<TcpTransport> {
  vi.useFakeTimers({ now: NOW_MS, toFake: ["Date", "setTimeout", "clearTimeout"] });
  onTestFinished(() => void vi.useRealTimers());
  const node = tcpClient("alice", { tls });
  await node.start();
  return node;
}

describe("the expiry of a certificate", () => {
  it("is announced daily for 30 days, and is a problem in explain() during that time", async () => {
    const node = await startInFakeTime(good);
    vi.advanceTimersByTime(335 * DAY_MS - 1);
    expect(warnings).toEqual([]);
    vi.advanceTimersByTime(30 * DAY_MS);
    expect(warnings).toHaveLength(30);
    expect(warnings[0]).toMatch(/^QUORATE_CERTIFICATE_EXPIRY .*CN=alice expires on .*reloadTls/);
    expect(node.explain()).toEqual([expect.stringContaining("CN=alice expires on")]);
    vi.advanceTimersByTime(1);
    expect(warnings[30]).toContain("expired on");
    await node.stop();
    node.reloadTls(await root.issue("alice", days(0, 366)));
    expect(vi.getTimerCount()).toBe(0);
  });

  it("of 24 hours is announced only if its renewal is overdue", async () => {
    const renewed = await root.issue("alice", days(0.875, 1.875));
    const node = await startInFakeTime(await root.issue("alice", days(0, 1)));
    vi.advanceTimersByTime(21 * HOUR_MS);
    node.reloadTls(renewed);
    expect(node.metrics().certificateExpiryTimestampMs).toBe(NOW_MS + 45 * HOUR_MS);
    vi.advanceTimersByTime(22 * HOUR_MS - 1);
    expect(warnings).toEqual([]);
    vi.advanceTimersByTime(1);
    expect([warnings.length, node.explain().length]).toEqual([1, 1]);
  });

  it.each<[string, () => Promise<TlsOptions>, number, number]>([
    [
      "includes an intermediate",
      async () => (await root.intermediate(days(-999, 20))).issue("alice"),
      20,
      1,
    ],
    ["includes its CA", async () => ({ ...ofEnding, ca: `${good.ca}\n${ofEnding.ca}` }), 20, 1],
    ["includes the CA of a short-lived one", () => ending.issue("alice", days(0, 1)), 1, 1],
    ["includes the only CA of the peers", async () => ({ ...good, ca: ofEnding.ca }), 20, 1],
    ["ignores a replaced CA", async () => ({ ...good, ca: `${ofEnding.ca}\n${good.ca}` }), 365, 0],
  ])("%s", async (_, issue, daysLeft, count) => {
    const node = await startInFakeTime(await issue());
    expect(warnings).toHaveLength(count);
    const seconds = (NOW_MS + daysLeft * DAY_MS) / 1_000;
    expect(await renderMetrics({ node })).toMatch(
      new RegExp(`quorate_transport_certificate_expiry_timestamp_seconds.* ${seconds}`),
    );
  });

  it("is not a metric without TLS", () => {
    expect(tcpClient("alice").metrics()).not.toHaveProperty("certificateExpiryTimestampMs");
  });

  it("does not keep the process alive", async () => {
    const timers = vi.spyOn(globalThis, "setTimeout");
    onTestFinished(() => timers.mockRestore());
    await tcpClient("alice", { tls: good }).start();
    expect(timers.mock.results.map(({ value }) => value.hasRef())).toEqual([false]);
  });
});

const dial = (node: TcpTransport, tls: TlsOptions) =>
  tcpClient("bob", { tls }).identify(node.address);

describe("a certificate that the node's own CA did not sign", () => {
  const unsigned = { ...foreign, ca: good.ca };
  const report = [expect.stringMatching(/tls\.ca did not sign .*CN=alice/)];

  it.each([
    ["certificate", unsigned],
    ["CA", { ...good, ca: foreign.ca }],
  ])("is reported after reloadTls with the wrong %s, until that is corrected", async (_, tls) => {
    const alice = tcpNode("alice", { tls: good });
    await alice.start();
    await dial(alice, await root.issue("bob"));
    alice.reloadTls(tls);
    expect(warnings).toEqual(report);
    await expect(dial(alice, await root.issue("bob"))).rejects.toThrow(/not trusted/);
    expect(alice.explain()).toEqual(report);
    alice.reloadTls(good);
    expect(alice.explain()).toEqual([]);
  });

  it("is reported only until a handshake has worked", async () => {
    const alice = tcpNode("alice", { tls: good });
    await alice.start();
    alice.reloadTls(unsigned);
    expect(alice.explain()).toEqual(report);
    await dial(alice, { ...(await root.issue("bob")), ca: foreign.ca });
    expect(alice.explain()).toEqual([]);
  });

  it("is not reported for a node that starts with separate CAs, even after a renewal", async () => {
    const alice = tcpNode("alice", { tls: unsigned });
    await alice.start();
    alice.reloadTls(unsigned);
    expect([alice.explain(), warnings]).toEqual([[], []]);
  });

  it("does not occur in a CA rotation, or with an intermediate", async () => {
    const alice = tcpNode("alice", { tls: good });
    await alice.start();
    const next = await (await other.intermediate()).issue("alice");
    const ca = `${good.ca}\n${next.ca}`;
    for (const tls of [{ ...good, ca }, { ...next, ca }, next]) alice.reloadTls(tls);
    await expect(dial(alice, await root.issue("bob"))).rejects.toThrow(/not trusted/);
    expect([alice.explain(), warnings]).toEqual([[], []]);
  });
});

it.each([
  ["extendedKeyUsage", () => root.issue("alice", undefined, "serverAuth")],
  ["authority expired", async () => (await createAuthority(days(-9, -1))).issue("alice")],
])("a reload that peers would reject is reported: %s", async (cause, issue) => {
  const alice = tcpNode("alice", { tls: good });
  alice.reloadTls(await issue());
  expect([...alice.explain(), ...warnings]).toEqual(Array(2).fill(expect.stringContaining(cause)));
});

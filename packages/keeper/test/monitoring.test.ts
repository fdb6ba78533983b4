import { setLogger } from "@quorate/runtime";
import { renderMetrics } from "@quorate/runtime/metrics";
import { MemoryFileSystem, VirtualClock } from "@quorate/runtime/testing";
import { expect, it, onTestFinished, vi } from "vitest";
import { OPCODE } from "../src/protocol/codes.ts";
import { create, FLAG, RawClient, request } from "./raw-client.ts";
import { sendText, settledRequests, stallableDisk, startTestKeeper } from "./test-keeper.ts";

const identify = ({ socket, session }: RawClient): object => ({
  address: `127.0.0.1:${socket.localPort}`,
  session: `0x${session.id.toString(16)}`,
});

it("reports an expiry once, with its session and last address, and no closed session", async () => {
  const dependencies = { clock: new VirtualClock(), fileSystem: new MemoryFileSystem() };
  const onSessionExpired = vi.fn<(expiry: object) => void>();
  const keeper = await startTestKeeper({ onSessionExpired }, dependencies);
  const closing = await RawClient.open(keeper.port, { timeoutMs: 1_000 });
  await closing.call(request(OPCODE.closeSession));
  const client = await RawClient.open(keeper.port, { timeoutMs: 1_000 });
  await client.call(create("/lock", "", FLAG.ephemeral));
  const expiry = { ...identify(client), timeoutMs: 1_000, ephemerals: ["/lock"] };
  await client.disconnect();
  await dependencies.clock.advance(2_000);
  await RawClient.open(keeper.port);
  expect(keeper.metrics().expiredSessions).toBe(1);
  await keeper.stop();
  await RawClient.open((await startTestKeeper({ onSessionExpired }, dependencies)).port);
  expect(onSessionExpired.mock.calls).toEqual([[expiry]]);
});

it("names the client whose connection it closes", async () => {
  const onClientError = vi.fn<(error: Error, client?: object) => void>();
  const keeper = await startTestKeeper({ onClientError });
  const client = await RawClient.open(keeper.port);
  const expected = identify(client);
  client.socket.write(Buffer.alloc(4, 0x7f));
  await client.closed;
  expect(onClientError.mock.calls).toMatchObject([[{ code: "corrupt" }, expected]]);
});

it("reports latency and waiting requests in mntr, srvr and stat", async () => {
  const clock = new VirtualClock();
  const { fileSystem, stall } = stallableDisk();
  const keeper = await startTestKeeper({}, { clock, fileSystem });
  const client = await RawClient.open(keeper.port);
  await client.call(request(OPCODE.exists, "/b", true));
  const resume = stall();
  const write = client.call(create("/a", "", FLAG.ephemeral));
  await settledRequests(keeper, 2);
  expect(await sendText(keeper, "mntr")).toContain("zk_outstanding_requests\t1\n");
  await clock.advance(30);
  resume();
  await write;
  const lines = (await sendText(keeper, "mntr")).trimEnd().split("\n");
  expect(Object.fromEntries(lines.map((line) => line.split("\t")))).toMatchObject({
    zk_server_state: "standalone",
    zk_min_latency: "0",
    zk_avg_latency: "15",
    zk_max_latency: "30",
    zk_outstanding_requests: "0",
    zk_znode_count: "5",
    zk_watch_count: "1",
    zk_ephemerals_count: "1",
  });
  for (const command of ["srvr", "stat"])
    expect(await sendText(keeper, command)).toContain("Latency min/avg/max: 0/15/30\n");
});

it("renders its metrics for Prometheus, and logs a closed connection without a callback", async () => {
  const warn = vi.fn<(fields: object) => void>();
  setLogger({ warn, error: warn });
  onTestFinished(() => setLogger(undefined));
  const keeper = await startTestKeeper();
  const client = await RawClient.open(keeper.port);
  const text = await renderMetrics({ keeper });
  expect(text).toContain('quorate_keeper_connections{name="keeper"} 1\n');
  expect(text).toContain("# TYPE quorate_keeper_latency_seconds_total counter\n");
  const fields = { code: "QUORATE_KEEPER_CLIENT", ...identify(client) };
  client.socket.write(Buffer.alloc(4, 0x7f));
  await client.closed;
  expect(warn.mock.calls.map(([given]) => given)).toMatchObject([fields]);
});

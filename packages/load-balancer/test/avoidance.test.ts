import { seededRandom } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";
import { expect, it, onTestFinished, vi } from "vitest";
import { createLoadBalancer, type Outcome, SUCCESS } from "../src/index.ts";

const ERROR: Outcome = { kind: "failure", reason: "status", status: 500 };
const TIMEOUT: Outcome = { kind: "failure", reason: "timeout" };
const REASON = "it has failed or throttled more requests than the others";

function setUp() {
  const clock = new VirtualClock();
  const endpoints = ["a", "b", "c"].map((id) => ({ id, host: "127.0.0.1", port: 80 }));
  const balancer = createLoadBalancer({ endpoints }, { clock, random: seededRandom(1) });
  const send = async (id: string, outcome: Outcome, ms = 10): Promise<void> => {
    const pick = balancer.pick({ affinity: id });
    await clock.advance(ms);
    pick.done(outcome);
  };
  const states = () => balancer.endpoints.map(({ state }) => state);
  return { balancer, clock, send, states };
}

it("metrics() and explain() say why an endpoint is avoided, and its state stays healthy", async () => {
  const { balancer, send, states } = setUp();
  await send("a", ERROR);
  expect(balancer.metrics().endpoints[0].avoidedBecause).toBe(REASON);
  expect(balancer.explain()).toEqual([`a gets only trial requests: ${REASON}`]);
  expect(states()).toEqual(["healthy", "healthy", "healthy"]);
  await send("a", SUCCESS);
  expect(balancer.metrics().endpoints[0]).not.toHaveProperty("avoidedBecause");
});

it("onChange reports avoidance only to listeners that ask for it, until they unsubscribe", async () => {
  const { balancer, send } = setUp();
  const plain: unknown[] = [];
  const asked: unknown[] = [];
  balancer.onChange((event) => plain.push(event));
  const unsubscribe = balancer.onChange((event) => asked.push(event), { avoidance: true });
  await send("a", ERROR);
  await send("a", SUCCESS);
  unsubscribe();
  await send("b", ERROR);
  expect(asked).toMatchObject([
    { type: "avoided", endpoint: { id: "a" }, reason: REASON },
    { type: "restored", endpoint: { id: "a" } },
  ]);
  expect(plain).toEqual([]);
});

it("a listener that rejects on an avoidance event causes a warning, and does not end the process", async () => {
  const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  const { balancer, clock, send } = setUp();
  balancer.onChange(({ type }): unknown => Promise.reject(new Error(type)), { avoidance: true });
  await send("a", ERROR);
  await clock.advance(0);
  expect(warn.mock.calls.map(([message]) => message)).toEqual([
    "an onChange listener of a load balancer threw: avoided",
  ]);
});

it("a burst of errors on several endpoints ejects none, but errors that go on do", async () => {
  const { send, states } = setUp();
  await send("b", ERROR);
  await send("b", SUCCESS);
  for (let sent = 0; sent < 20; sent++) await send("a", ERROR);
  expect(states()).toEqual(["healthy", "healthy", "healthy"]);
  for (let sent = 0; sent < 4; sent++) await send("a", ERROR, 1_000);
  expect(states()).toEqual(["ejected", "healthy", "healthy"]);
});

it("one very slow response leaves the estimate alone, and a second in a row raises it", async () => {
  const { balancer, send } = setUp();
  for (let sent = 0; sent < 100; sent++) await send("a", SUCCESS);
  await send("a", SUCCESS, 30_000);
  expect(balancer.endpoints[0].latencyMs).toBeCloseTo(10);
  await send("a", SUCCESS, 30_000);
  expect(balancer.endpoints[0].latencyMs).toBeGreaterThan(10_000);
});

it("failed retries count against an endpoint only from the sixth without a success", () => {
  const { balancer } = setUp();
  const retry = (outcome: Outcome) => balancer.pick({ exclude: new Set(["b", "c"]) }).done(outcome);
  for (let sent = 0; sent < 11; sent++) retry(sent === 5 ? SUCCESS : ERROR);
  expect(balancer.metrics().endpoints[0]).not.toHaveProperty("avoidedBecause");
  retry(ERROR);
  expect(balancer.metrics().endpoints[0].avoidedBecause).toBe(REASON);
});

it("responses with status 404 are not silence, so they bring no additional trial", async () => {
  const { balancer, clock, send } = setUp();
  const lookUp = (sent: number): Outcome => ({ kind: "success", status: sent % 10 ? 404 : 200 });
  for (let sent = 0; sent < 300; sent++) await send("abc"[sent % 3], lookUp(sent));
  let trials = 0;
  for (let sent = 0; sent < 500; sent++) {
    const pick = balancer.pick();
    await clock.advance(10);
    if (pick.endpoint.id === "a") trials++;
    pick.done(pick.endpoint.id === "a" ? { kind: "success", status: 429 } : lookUp(sent));
    await clock.advance(90);
  }
  expect(trials).toBeLessThan(12);
});

it("avoided endpoints get a trial as soon as the endpoints in use fall silent", async () => {
  const { balancer, clock, send } = setUp();
  for (let sent = 0; sent < 30; sent++) await send("abc"[sent % 3], SUCCESS);
  for (const id of "aabbbbbb") await send(id, TIMEOUT, 1_000);
  const avoided = balancer.metrics().endpoints.filter(({ avoidedBecause }) => avoidedBecause);
  expect(avoided.map(({ id }) => id)).toEqual(["a", "b"]);
  await send("c", SUCCESS);

  let hanging = 0;
  for (let sent = 0; sent < 100; sent++) {
    const pick = balancer.pick();
    await clock.advance(10);
    if (pick.endpoint.id === "c") hanging++;
    else pick.done(SUCCESS);
  }
  expect(hanging).toBeLessThan(20);
});

it("an endpoint that hangs gets at most four requests while the others are idle", async () => {
  const { balancer, clock, send } = setUp();
  for (let sent = 0; sent < 30; sent++) await send("abc"[sent % 3], SUCCESS);
  let hanging = 0;
  for (let sent = 0; sent < 6_000; sent++) {
    const pick = balancer.pick();
    await clock.advance(10);
    if (pick.endpoint.id === "c") hanging++;
    else pick.done(SUCCESS);
  }
  expect(hanging).toBe(4);
});

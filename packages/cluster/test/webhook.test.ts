import { VirtualClock } from "@quorate/runtime/testing";
import { describe, expect, it } from "vitest";
import type { AlertChange } from "../src/gateway/core/alert-rules.ts";
import { createWebhook } from "../src/gateway/webhook.ts";

const change = (subject: string, status: AlertChange["status"] = "firing"): AlertChange => ({
  rule: "down",
  subject,
  text: `${subject} is down`,
  since: "1970-01-01T00:00:00.000Z",
  status,
});

function hook(answers: (number | Error)[]) {
  const clock = new VirtualClock();
  const posted: { readonly text: string; readonly atMs: number }[] = [];
  const lost: string[] = [];
  const send = async (_url: unknown, init?: RequestInit): Promise<Response> => {
    const { text } = JSON.parse(init?.body as string) as AlertChange;
    posted.push({ text, atMs: clock.now() });
    const answer = answers.shift() ?? 200;
    if (answer instanceof Error) throw answer;
    return new Response(null, { status: answer });
  };
  const onLost = ({ subject }: AlertChange, reason: string) => lost.push(`${subject}: ${reason}`);
  const webhook = createWebhook({ url: "http://127.0.0.1/", onLost }, { clock, send });
  return { clock, posted, lost, webhook };
}

describe("a webhook", () => {
  it("receives changes in order, retried until it responds with success", async () => {
    const { clock, posted, lost, webhook } = hook([new Error("refused"), 500]);
    webhook.tell(change("n1"));
    webhook.tell(change("n1", "resolved"));
    await clock.advance(60_000);
    expect(posted).toEqual([
      ...[0, 1_000, 3_000].map((atMs) => ({ text: "n1 is down", atMs })),
      { text: "resolved: n1 is down", atMs: 3_000 },
    ]);
    expect(lost).toEqual([]);
  });

  it("reports a change as lost after five attempts", async () => {
    const { clock, posted, lost, webhook } = hook([404, 404, 404, 404, 404]);
    webhook.tell(change("n1"));
    webhook.tell(change("n2"));
    await clock.advance(60_000);
    expect(lost).toEqual(["n1: the webhook responded 404"]);
    expect(posted.map(({ text }) => text)).toEqual([...Array(5).fill("n1 is down"), "n2 is down"]);
  });

  it("aborts a request that hangs, after ten seconds or when it stops", async () => {
    const clock = new VirtualClock();
    const signals: AbortSignal[] = [];
    const send = (_url: unknown, init?: RequestInit): Promise<Response> =>
      new Promise(() => void signals.push(init!.signal!));
    const webhook = createWebhook({ url: "http://127.0.0.1/", onLost() {} }, { clock, send });
    webhook.tell(change("n1"));
    await clock.advance(11_000);
    expect(signals.map(({ aborted }) => aborted)).toEqual([true, false]);
    await webhook.stop();
    expect(signals.map(({ aborted }) => aborted)).toEqual([true, true]);
  });

  it("queues at most 100 changes and reports the dropped ones", async () => {
    const { lost, webhook } = hook([]);
    for (let at = 0; at <= 101; at++) webhook.tell(change(`n${at}`));
    expect(lost).toEqual(["n1: the queue is full"]); // n0 is in flight
    await webhook.stop();
  });
});

import { startLocalKv } from "@quorate/kv/local";
import { createMessageQueue } from "@quorate/message-queue";
import { describe, expect, it, onTestFinished } from "vitest";
import { bindRoute } from "../src/app/declared-part.ts";
import { committed, respond, uncommitted } from "../src/app/index.ts";
import { responseToError } from "../src/gateway/http/answers.ts";
import { Api } from "../src/gateway/http/api.ts";

describe("a rejected write", () => {
  async function start() {
    const local = await startLocalKv();
    const [open, closed] = await Promise.all([createMessageQueue(), createMessageQueue()]);
    onTestFinished(async () => void (await Promise.all([local.stop(), open.close()])));
    for (const queue of [open, closed]) await queue.createTopic("mail");
    const lost = closed.topic("mail");
    await closed.close();
    const store = await local.client();
    const steps = {
      get: () => store.get("a"),
      put: () => store.put("a", "1"),
      publish: () => open.topic("mail").publish({ value: "a" }),
      "rejected put": () => store.put("", "1"),
      "rejected publish": () => lost.publish({ value: "a" }),
    };
    const handle = async ({ body: names }) => {
      for (const name of names.slice(0, -1)) await steps[name]();
      return respond(200, committed(await steps[names.at(-1)]()));
    };
    const api = new Api({ "POST /": bindRoute("POST /", handle, {}) });
    return async (...names) => {
      const body = Buffer.from(JSON.stringify(names));
      return (await api.handle("POST /", { params: {}, query: {}, headers: {}, body })).status;
    };
  }

  it("gives 504 after another write of its request, and only then", async () => {
    const post = await start();
    const statuses = await Promise.all([
      post("put", "rejected publish"),
      post("publish", "rejected put"),
      post("put", "rejected put"),
      post("get", "rejected publish"),
      post("get", "rejected put"),
      post("put", "publish"),
    ]);
    expect(statuses).toEqual([504, 504, 504, 503, 422, 200]);
  });

  it("gives 503 outside a request", () => {
    expect(uncommitted({ kind: "rejected", reason: "overloaded" }).status).toBe(503);
  });
});

it.each([
  [{ statusCode: 401 }, 500],
  [{ code: "unavailable" }, 503],
  [{ statusCode: 404, expose: true }, 404],
  [{ statusCode: 413, code: "FST_ERR_CTP_BODY_TOO_LARGE" }, 413],
])("an error with %j gives %i, and its text goes to the client or the log", (fields, expected) => {
  const logged = [];
  const log = { error: (_, { error }) => logged.push(error.message) };
  const error = Object.assign(new Error("key sk-1"), fields);
  const { status, body } = responseToError(error, { method: "GET", url: "/", log });
  const isHidden = expected >= 500;
  expect([status, body.includes("sk-1"), logged.length]).toEqual([expected, !isHidden, +isHidden]);
});

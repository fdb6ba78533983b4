import * as fc from "fast-check";
import { setLogger } from "@quorate/runtime";
import { inspect } from "node:util";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { responseToError } from "../src/gateway/http/answers.ts";
import { ClusterPlan } from "../src/app/cluster-plan.ts";
import { declaredPart } from "../src/app/declared-part.ts";
import { setUseLogger } from "../src/supervisor/application-logger.ts";
import { createLog } from "../src/supervisor/log.ts";

function logged(write: (log: ReturnType<typeof createLog>) => void, level?: "warn"): string[] {
  const lines: string[] = [];
  const fields = { process: "n1" };
  write(createLog({ fields, write: (line) => lines.push(line), ...(level && { level }) }));
  return lines;
}

describe("a log", () => {
  it("writes one line of JSON per call, whatever the input", async () => {
    const controls = "a\r\n\u0085\u2028\u009b31m\u202eb";
    const text = fc.oneof(
      fc.array(fc.nat(0x10_ffff)).map((points) => String.fromCodePoint(...points)),
      fc.constant(controls),
    );
    const lines: string[] = [];
    const log = createLog({ write: (line) => lines.push(line) });
    await fc.assert(
      fc.property(text, (sent) => {
        log.info(sent, { order: { dish: sent } });
        const [line, ...more] = lines.splice(0);
        expect(more).toEqual([]);
        expect(line).toMatch(/^[^\p{Cc}\p{Zl}\p{Zp}\u202a-\u202e\u2066-\u2069]*\n$/u);
        expect(JSON.parse(line!)).toMatchObject({ msg: sent, order: { dish: sent } });
      }),
      { seed: 21 },
    );
  });

  it("omits entries below its level", () => {
    const lines = logged((log) => {
      log.info("n1 starts");
      log.warn("n1 lags");
    }, "warn");
    expect(lines.map((line) => JSON.parse(line))).toEqual([
      { level: "warn", time: expect.any(String), process: "n1", msg: "n1 lags" },
    ]);
  });

  it("redacts secrets", () => {
    const secret = "hunter2";
    const headers = { authorization: secret, cookie: secret };
    const lines = logged((log) =>
      log.error("refused", { token: secret, password: secret, headers }),
    );
    expect(lines).toHaveLength(1);
    expect(lines.join("")).not.toContain(secret);
  });

  it("redacts secrets at any depth and in any letter case, and nothing else", () => {
    const calls = [{ request: { headers: { Authorization: "hunter2", accept: '"token":' } } }];
    const [line] = logged((log) => log.warn("retrying", { calls, id: 2n ** 64n + 1n }));
    expect(line).toContain('"headers":{"Authorization":"[secret]","accept":"\\"token\\":"}');
    expect(line).toContain('"id":18446744073709551617,');
  });

  it("includes the cause of an error", () => {
    const error = new Error("no leader", { cause: new Error("the disk is full") });
    const [line] = logged((log) => log.error("it ended", { error }));
    expect(JSON.parse(line!)).toMatchObject({
      error: { message: "no leader", cause: { message: "the disk is full" } },
    });
  });
});

it("both the logger of setLogger and a log get a handler's error and its causes without their secrets", () => {
  const lines: string[] = [];
  const write = (fields: object): void => void lines.push(inspect(fields, { depth: null }));
  setLogger({ warn: write, error: write });
  setUseLogger(true);
  onTestFinished(() => (setLogger(undefined), setUseLogger()));
  const fields = { token: "hunter2", config: { headers: { "X-Api-Key": "hunter2" } } };
  const inner = Object.assign(new TypeError("declined"), fields, { code: "E_CARD" });
  const error = Object.assign(new Error("unpaid", { cause: new AggregateError([inner]) }), fields);
  inner.cause = error;
  responseToError(error, { method: "GET", url: "/" });
  lines.push(...logged((log) => responseToError(error, { method: "GET", url: "/", log })));
  expect(lines[0]).toMatch(/unpaid.*TypeError.*declined.*E_CARD/s);
  expect(lines[1]).toMatch(/unpaid.*"type":"TypeError".*declined.*E_CARD/);
  expect(lines.join("")).not.toContain("hunter2");
  expect(error.token).toBe("hunter2");
});

it.each([
  [{}, [1, 0]],
  [{ useLogger: true }, [0, 1]],
])("a handler's error leaves standard error only with useLogger: %j", (options, counts) => {
  const logger = { warn: vi.fn<() => void>(), error: vi.fn<() => void>() };
  const output = vi.spyOn(process.stderr, "write").mockReturnValue(true);
  setLogger(logger);
  onTestFinished(() => (setLogger(undefined), setUseLogger(), output.mockRestore()));
  const services = { api: { fetch: () => new Response() } };
  const declaration = { name: "shop", program: import.meta.url, stores: ["items"], services };
  declaredPart(new ClusterPlan({ ...declaration, ...options }), "api");
  responseToError(new Error("unpaid"), { method: "GET", url: "/" });
  expect([output.mock.calls.length, logger.error.mock.calls.length]).toEqual(counts);
});

import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { createLog } from "../src/supervisor/log.ts";

function logged(write: (log: ReturnType<typeof createLog>) => void, level?: "warn"): string[] {
  const lines: string[] = [];
  const fields = { process: "n1" };
  write(createLog({ fields, write: (line) => lines.push(line), ...(level && { level }) }));
  return lines;
}

describe("a log", () => {
  it("writes one line of JSON per call, whatever the input", () => {
    const controls = "a\r\n\u0085\u2028\u009b31m\u202eb";
    const text = fc.oneof(
      fc.array(fc.nat(0x10_ffff)).map((points) => String.fromCodePoint(...points)),
      fc.constant(controls),
    );
    const lines: string[] = [];
    const log = createLog({ write: (line) => lines.push(line) });
    fc.assert(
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

  it("includes the cause of an error", () => {
    const error = new Error("no leader", { cause: new Error("the disk is full") });
    const [line] = logged((log) => log.error("it ended", { error }));
    expect(JSON.parse(line!)).toMatchObject({
      error: { message: "no leader", cause: { message: "the disk is full" } },
    });
  });
});

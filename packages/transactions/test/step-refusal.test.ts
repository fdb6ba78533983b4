import { QuorateError } from "@quorate/runtime/errors";
import { expect, it } from "vitest";
import { refusalIn, StepRefusedError } from "../src/saga/step-refusal.ts";

const wrapped = (cause: unknown) => new Error("cannot charge", { cause });

it.each([
  new StepRefusedError("declined"),
  { status: 402 },
  { status: "INVALID_ARGUMENT", statusCode: 400 },
  { response: { status: "422" } },
  { response: { statusCode: 404 } },
])("%o states a refusal, also as a cause", (error) => {
  expect([refusalIn(error), refusalIn(wrapped(error))]).toEqual(["final", "final"]);
});

it.each([{ status: 401 }, { status: 409 }, { $metadata: { httpStatusCode: 400 } }])(
  "%o refuses only its own attempt",
  (error) => expect(refusalIn(wrapped(error))).toBe("attempt"),
);

it("no other error states a refusal", () => {
  const cycle = new Error("cycle");
  cycle.cause = cycle;
  const { proxy, revoke } = Proxy.revocable({}, {});
  revoke();
  const errors = [
    new Error("declined"),
    new SyntaxError("Unexpected token '<'"),
    new QuorateError("remote-error", "sold out"),
    new AggregateError([{ status: 402 }, new Error("socket hang up")]),
    ...[1, 200, 302, 408, 425, 429, 499, 500, 504].map((status) => ({ status })),
    { status: 504, cause: { status: 404 } },
    { status: Symbol("status") },
    402,
    undefined,
    cycle,
    proxy,
  ];
  const refusals = errors.flatMap((error) => [refusalIn(error), refusalIn(wrapped(error))]);
  expect(new Set(refusals)).toEqual(new Set([undefined]));
});

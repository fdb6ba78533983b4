/** Calls whose error has a code, or a class, that alone would give the wrong answer. */
import { createLoadBalancer } from "@quorate/load-balancer";
import { replicateInMemory } from "@quorate/raft";
import { mayHaveBeenApplied } from "@quorate/runtime/errors";
import { TransportError } from "@quorate/transport";
import { expect, it } from "vitest";

const failureOf = (call) => call.then(expect.unreachable, (error) => error);

it("an action that throws was not applied, on every node and on a client", async () => {
  const cluster = await replicateInMemory({
    state: { seats: 0 },
    actions: {
      book(state) {
        state.seats--;
        throw new RangeError("sold out");
      },
    },
  });
  try {
    for (const caller of [...cluster.nodes, cluster.client]) {
      const error = await failureOf(caller.actions.book());
      expect(error.message).toBe("sold out");
      expect(mayHaveBeenApplied(error)).toBe(false);
    }
  } finally {
    await cluster.stop();
  }
});

it.each([
  ["timeout", true],
  ["unreachable", false],
])(
  "a balanced call whose retry was not sent keeps the doubt of its first attempt: %s",
  async (code, answer) => {
    const balancer = createLoadBalancer({
      endpoints: ["http://127.0.0.1:1", "http://127.0.0.1:2"],
    });
    const errors = [new TransportError(code, ""), new TransportError("unreachable", "")];
    const last = errors[1];
    const call = balancer.execute(() => Promise.reject(errors.shift() ?? last), {
      idempotent: true,
      classifyError: () => ({ kind: "failure", reason: "error" }),
    });
    const error = await failureOf(call);
    await balancer.stop();
    expect(error).toBe(last);
    expect(mayHaveBeenApplied(error)).toBe(answer);
  },
);

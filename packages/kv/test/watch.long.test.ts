import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { type Command, KvStateMachine } from "../src/index.ts";
import { WatchHub } from "../src/watch/watch-hub.ts";
import { arbitraryCommand } from "./arbitrary-command.ts";
import { run } from "./machine.ts";
import { NaiveStore } from "./naive-store.ts";
import { arbitraryRequest, type Request, CheckedWatch } from "./checked-watch.ts";

type Step =
  | { readonly kind: "command"; readonly command: Command<string> }
  | { readonly kind: "watch"; readonly request: Request }
  | { readonly kind: "take"; readonly count: number }
  | { readonly kind: "progress" | "restore" };

const step: fc.Arbitrary<Step> = fc.oneof(
  {
    weight: 8,
    arbitrary: arbitraryCommand.map((command) => ({ kind: "command" as const, command })),
  },
  {
    weight: 3,
    arbitrary: arbitraryRequest.map((each) => ({ kind: "watch" as const, request: each })),
  },
  { weight: 4, arbitrary: fc.nat(4).map((count) => ({ kind: "take" as const, count })) },
  {
    weight: 1,
    arbitrary: fc.constantFrom("progress" as const, "restore" as const).map((kind) => ({ kind })),
  },
);

describe("watches", () => {
  it("ordered, unique, atomic, reliable: matches a naive store at any reading speed", async () => {
    let events = 0;
    let compacted = 0;
    await fc.assert(
      fc.property(
        fc.array(step, { minLength: 20, maxLength: 80, size: "max" }),
        fc.constantFrom(1, 60, 1_000_000),
        async (steps, maxMessageBytes) => {
          const machine = new KvStateMachine();
          const naive = new NaiveStore();
          const stream = new WatchHub(machine).openStream({ maxMessageBytes });
          const watches = new Map<number, CheckedWatch>();
          const take = (): boolean => {
            const message = stream.next();
            if (message === undefined) return false;
            if (message !== "working") watches.get(message.watchId)!.take(message, naive);
            return true;
          };
          for (const each of steps) {
            if (each.kind === "command") {
              if (run(machine, each.command).kind !== "refused") naive.command(each.command);
            } else if (each.kind === "watch") {
              const watch = new CheckedWatch(each.request, machine.revision);
              watches.set(stream.watch(each.request), watch);
            } else if (each.kind === "take") {
              for (let left = each.count; left > 0 && take(); left--);
            } else if (each.kind === "progress") stream.requestProgress();
            else await machine.restore(machine.snapshot());
          }
          while (take());
          for (const watch of watches.values()) {
            watch.finish(naive);
            events += watch.events.length;
            if (watch.compactedAt !== undefined) compacted++;
          }
          expect(stream.size).toBe(
            [...watches.values()].filter(({ compactedAt }) => compactedAt === undefined).length,
          );
        },
      ),
      { numRuns: 600 },
    );
    expect(events).toBeGreaterThan(1_000);
    expect(compacted).toBeGreaterThan(50);
  });
});

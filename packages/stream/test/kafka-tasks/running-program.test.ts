import { setLogger } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";
import { expect, it, onTestFinished, vi } from "vitest";
import { RunningProgram } from "../../src/kafka-tasks/running-program.ts";

it("logs the failure of a program whose `done` nobody awaits", async () => {
  const logger = {
    info: vi.fn<() => void>(),
    warn: vi.fn<() => void>(),
    error: vi.fn<() => void>(),
  };
  setLogger(logger);
  onTestFinished(() => setLogger(undefined));
  const err = new Error("not authorized");
  const program = new RunningProgram({
    membership: { join: async (_, fail) => fail(err), leave: async () => {} },
    taskOptions: { clock: new VirtualClock() },
    onDropped: () => {},
  });
  await program.start();
  await program.stop();
  expect(logger.error).toHaveBeenCalledExactlyOnceWith(
    expect.objectContaining({ code: "QUORATE_KAFKA_FAILED", err }),
    "runOnKafka has stopped: not authorized",
  );
});

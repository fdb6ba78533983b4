import { expect, it } from "vitest";
import { validated } from "../../src/executors/run-options.ts";

const MIB = 2 ** 20;
const output = "anywhere";
const ONE_TO_SIXTEEN = Array.from({ length: 16 }, (_, index) => index + 1);

it("gives each of 1 to 16 workers at least as much memory as each of four", () => {
  for (const workers of ONE_TO_SIXTEEN) {
    const { taskBytes } = validated({ output, workers }, false, 16, 8_192 * MIB);
    expect(taskBytes).toBeGreaterThanOrEqual(80 * MIB);
  }
});

it.each([256, 512, 2_048])("defaults to 512 MiB in a container of %i MiB on any host", (size) => {
  for (const cores of ONE_TO_SIXTEEN) {
    expect(validated({ output }, false, cores, size * MIB)).toEqual(
      validated({ output, memoryBytes: 512 * MIB }, false, cores),
    );
  }
});

it("rejects a number of workers only if the container cannot hold them", () => {
  expect(validated({ output, workers: 16 }, false, 2, 1_024 * MIB).workers).toBe(16);
  expect(() => validated({ output, workers: 16 }, false, 2, 512 * MIB)).toThrow("at least 704 MiB");
});

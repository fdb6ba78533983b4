import { systemRandom } from "@quorate/runtime";
import { expect, it, onTestFinished, vi } from "vitest";
import { freePorts } from "../src/supervisor/free-ports.ts";

it("a port is not returned twice, even if the same random number comes up", async () => {
  const random = vi.spyOn(systemRandom, "next");
  onTestFinished(() => random.mockRestore());
  const [first] = await freePorts(1);
  random.mockReturnValueOnce(random.mock.results.at(-1).value);
  expect(await freePorts(1)).not.toEqual([first]);
});

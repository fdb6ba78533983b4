import { seededRandom } from "@quorate/runtime";
import { MemoryFileSystem, VirtualClock } from "@quorate/runtime/testing";
import { createMemoryNetwork } from "@quorate/transport";
import { expect, it, vi } from "vitest";
import { encodeCommand, put, startKvNode } from "../src/index.ts";

it.each([true, false])(
  "a failed node warns only if it has no onError listener (listener: %s)",
  async (hasListener) => {
    using warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    const clock = new VirtualClock();
    const random = seededRandom(1);
    const network = createMemoryNetwork({}, { clock, random });
    const createTransport = (address: string) => network.transport(address);
    const node = await clock.until(
      startKvNode(
        { directory: "/data", listen: "a:1", peers: ["a:1"] },
        { clock, random, fileSystem: new MemoryFileSystem(), createTransport },
      ),
    );
    await clock.until(node.log.read(() => {}));
    const onError = vi.fn<() => void>();
    if (hasListener) node.onError(onError);

    vi.spyOn(node.log.machine, "apply").mockImplementation(() => {
      throw new Error("the engine failed");
    });
    await clock.until(node.log.propose(encodeCommand(put("key", "value"))));
    await clock.until(node.stop());
    expect(onError).toHaveBeenCalledTimes(hasListener ? 1 : 0);
    const warnings = warn.mock.calls.map(([warning]) => String(warning));
    expect(warnings).toEqual(hasListener ? [] : [expect.stringContaining("the engine failed")]);
  },
);

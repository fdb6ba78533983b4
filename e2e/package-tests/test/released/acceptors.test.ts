import { rm } from "node:fs/promises";
import { join } from "node:path";
import { createSynodNode, majorityQuorums } from "@quorate/paxos";
import { createRegisterNode } from "@quorate/paxos/register";
import { createMemoryNetwork } from "@quorate/transport";
import { expect, it, onTestFinished } from "vitest";
import { releases, storedData } from "./releases.ts";

const members = ["a", "b", "c"];
const quorums = majorityQuorums(members);

it.each(releases("acceptors"))(
  "a Synod and a register of $release have their values, and recognize a wiped peer",
  async (recording) => {
    const stored = await storedData(recording);
    const network = createMemoryNetwork();
    async function start(name: string, bootstrap: boolean) {
      const transport = network.transport(name);
      await transport.start();
      const options = (kind: string) => ({ directory: join(stored, name, kind), bootstrap });
      const synod = createSynodNode({ quorums, ...options("synod") }, { transport });
      const register = createRegisterNode({ members, ...options("register") }, { transport });
      for (const node of [synod, register]) {
        await node.start();
        onTestFinished(() => node.stop());
      }
      return { synod, register, transport };
    }

    const first = await start("a", false);
    await start("b", false);
    await rm(join(stored, "c"), { recursive: true });
    const { synod, register } = await start("c", true);
    expect([...(await synod.whenChosen())]).toEqual([7]);
    const updated = await register.update("k", (value) => Uint8Array.of(value![0]! + 1));
    expect(updated).toMatchObject({ result: { value: Uint8Array.of(9) } });
    expect([synod.status().votes, register.status().votes]).toEqual([false, false]);

    await first.synod.stop();
    const grown = {
      quorums: majorityQuorums([...members, "d", "e"]),
      directory: join(stored, "a", "synod"),
    };
    await expect(
      createSynodNode(grown, { transport: first.transport }).start(),
    ).rejects.toMatchObject({ code: "wrong-directory" });
  },
);

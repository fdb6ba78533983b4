import { VirtualClock } from "@quorate/runtime/testing";
import { expect, it, onTestFinished } from "vitest";
import { decodeEntry, encodeEntry } from "../src/core/entries.ts";
import { KeeperMachine } from "../src/core/keeper-machine.ts";
import { CONTAINER } from "../src/core/tree.ts";
import { OPCODE } from "../src/protocol/codes.ts";
import { SessionTimeouts } from "../src/server/session-timeouts.ts";
import { create, encodeRequest, FLAG, type Request, request } from "./raw-client.ts";

const subscribe = () => () => {};

it("cleans up more sessions and containers than one entry holds, but no reused container", async () => {
  const clock = new VirtualClock();
  const machine = new KeeperMachine();
  const { sessions, tree } = machine.state;
  let batches = 0;
  const write = (sent: Request): void => {
    const body = encodeRequest(sent).subarray(8); // Without the length and the xid.
    const operations = [
      { kind: "write", session: 1, connection: 1, identities: [], request: body },
    ];
    const batch = { kind: "batch", origin: "n1", number: batches++, id: 1, timeMs: 0, operations };
    machine.apply([{ command: encodeEntry(batch) }]);
  };
  for (let id = 1; id <= 2_500; id++) {
    sessions.set(id, { timeoutMs: id === 1 ? 60_000 : 200, password: "", connection: id });
  }
  for (let at = 0; at < 70; at++) {
    const path = `/${at}`.padEnd(10_000, "x");
    write(create(path, "", FLAG.container));
    write(create(`${path}/child`));
    write(request(OPCODE.delete, `${path}/child`, -1));
  }
  const reused: string[] = [];
  const expiries: number[] = [];
  const propose = async (command: Uint8Array) => {
    const entry = decodeEntry(command);
    if (entry.sessions.length > 0) expiries.push(entry.sessions.length);
    for (const path of entry.containers.slice(0, 1)) {
      write(create(`${path}/child`));
      reused.push(path);
    }
    machine.apply([{ command }]);
  };
  const log = { machine, propose, onLeader: subscribe, status: () => ({ role: "leader" }) };
  const transport = { onRequest: subscribe };
  const timeouts = new SessionTimeouts({ log, transport, clock, containerIntervalMs: 60_000 });
  onTestFinished(() => timeouts.stop());
  await clock.advance(1_000);
  expect(expiries).toEqual([1_000, 1_000, 499]);
  expect([...sessions.keys()]).toEqual([1]);
  expect(reused).toHaveLength(3);
  expect([...tree.ownedBy(CONTAINER)].toSorted()).toEqual(reused.toSorted());
});

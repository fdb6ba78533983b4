import { decodeResult, encodeCommand, KvStateMachine, put, version, WatchHub } from "@quorate/kv";
import type { Command } from "@quorate/kv";

const machine = new KvStateMachine();
let index = 0;
function apply(command: Command) {
  const [result] = machine.apply([{ index: ++index, command: encodeCommand(command) }]);
  return decodeResult(result!);
}

const stream = new WatchHub(machine).openStream();
stream.watch({ key: "courier/7", prevKv: true });

console.log(apply(put("courier/7", "free"))); // { kind: "put", revision: 2, prevKv: undefined }
const taken = apply({
  kind: "transaction",
  compares: [version("courier/7", "=", 1)],
  success: [put("courier/7", "order/42"), put("order/42", "courier/7")],
  failure: [],
});
console.log(taken.kind === "transaction" && taken.succeeded, machine.revision); // true 3

const message = stream.next();
if (message !== "working" && message?.kind === "events") {
  for (const { kind, kv } of message.batch.events) console.log(kind, kv.value, kv.modRevision);
} // put free 2, put order/42 3

apply({ kind: "grant-lease", lease: 7, ttlSeconds: 10 });
apply(put("courier/7/here", "", { lease: 7 }));
console.log(apply({ kind: "revoke-lease", lease: 7 })); // { kind: "revoke-lease", revision: 5, deleted: 1 }
console.log(apply({ kind: "range", key: "courier/7/here", revision: 4 })); // it was there

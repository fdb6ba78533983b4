import { encodeCommand, KvStateMachine, put } from "@quorate/kv";

const store = new KvStateMachine();
const write = (index: number) =>
  store.apply([{ index, command: encodeCommand(put("k", `${index}`)) }]);

async function collected(chunks: AsyncIterable<Uint8Array>): Promise<Uint8Array[]> {
  const all: Uint8Array[] = [];
  for await (const chunk of chunks) all.push(chunk);
  return all;
}
async function* read(chunks: readonly Uint8Array[]): AsyncGenerator<Uint8Array> {
  yield* chunks;
}

write(1);
const full = store.exportFrom(0);
const first = await collected(full);
write(2);
const second = await collected(store.exportFrom(full.revision + 1));

const copy = new KvStateMachine();
await copy.importFrom([read(first), read(second)]);
console.log(copy.revision, copy.hash() === store.hash()); // 3 true

// One node of a cluster with an outbox. Runs the commands that its parent sends.
import { randomBytes } from "node:crypto";
import { replicate } from "@quorate/raft";

const [directory, listen, peers, version] = process.argv.slice(2);
const node = await replicate({
  directory,
  listen,
  peers: peers.split(","),
  timeoutMs: 100_000,
  version: Number(version),
  migrate: (old) => ({ outbox: new Map([...old.outbox].map(([id, mail]) => [id, { ...mail }])) }),
  state: { outbox: new Map() },
  actions: {
    record(state, count) {
      for (let left = count; left > 0; left--) {
        const body = randomBytes(100).toString("hex");
        state.outbox.set(this.randomUUID(), { at: this.now, body, to: ["ada"] });
      }
    },
    drop(state, count) {
      for (const id of state.outbox.keys().take(count).toArray()) state.outbox.delete(id);
    },
  },
});
const report = () =>
  node.read(({ outbox }) => ({ ...node.status(), count: outbox.size, problems: node.explain() }));
process.on("message", ([name, count]) => {
  const result = name === "report" ? report() : node.actions[name](count);
  result.then(
    (value) => process.send({ value }),
    ({ code }) => process.send({ code }),
  );
});
process.send({});

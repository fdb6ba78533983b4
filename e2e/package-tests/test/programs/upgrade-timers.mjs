// A node or a client of replicate(). replicate-upgrade.drill.test.ts bundles it with the sources
// of two releases.
import * as paxos from "@quorate/paxos";
import * as raft from "@quorate/raft";

const { algorithm, nodes, hasReminders, hasBug, keepsState, ...options } = JSON.parse(
  process.argv[2],
);
// Only the new release has `withIdempotencyKey`.
const { connect, replicate, withIdempotencyKey } = { raft, paxos }[algorithm];
const problems = [];
process.on(
  "warning",
  ({ code, message }) => (hasBug && code === "QUORATE_TIMER_FAILED") || problems.push(message),
);

const actions = { add: (state) => ++state.calls };
const reminders = {
  remind(_state, name, delayMs) {
    this.schedule(name, this.now + delayMs, "ring", name);
  },
  ring(state, name) {
    if (hasBug) throw new Error(`planned in process ${process.pid}`);
    state.rung.push(name);
  },
};
const handle = nodes
  ? await connect({ nodes })
  : await replicate({
      ...options,
      ...(options.serveClients && { queries: { all: (state) => state } }),
      // A node that has missed a few calls needs a snapshot.
      log: { catchUpBytes: 1 },
      state: { calls: 0, rung: [] },
      actions: { ...actions, ...(hasReminders && reminders) },
      migrate: keepsState ? undefined : (state) => state,
    });

const commands = {
  /** Makes the calls in one tick, and returns the result or the error of each. */
  act: (calls) =>
    Promise.all(
      calls.map(([name, ...args]) =>
        handle.actions[name](...args).then(
          (value) => ({ value }),
          ({ code, message }) => ({ code, message }),
        ),
      ),
    ),
  addWithKey: (key) =>
    withIdempotencyKey(handle, key)
      .actions.add()
      .catch(({ code, message }) => ({ code, message })),
  read: () => (nodes ? handle.queries.all() : handle.read((state) => state)),
  inspect: () => ({ ...handle.metrics(), ...handle.status(), ...handle.health(), problems }),
  /** Returns the kinds of the first changes after a position, and the position of the last. */
  async changes([after, count]) {
    const kinds = [];
    for await (const { kind, position } of handle.changes({ after }))
      if (kinds.push(kind) === count) return { kinds, position };
    return undefined;
  },
  explain: () => handle.explain(),
  timers: ([method, argument]) => handle.timers[method](argument),
  stop: () => handle.stop(),
};
process.on("message", ({ name, argument }) => {
  void Promise.resolve(commands[name](argument)).then((result) => process.send({ result }));
});
process.on("disconnect", () => process.exit());
process.send({});

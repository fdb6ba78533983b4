import { encodeLogCommand, SessionedStateMachine } from "@quorate/replication";

const seen: string[] = [];
const machine = new SessionedStateMachine({
  apply: (entries) =>
    entries.map(({ command }) => {
      seen.push(new TextDecoder().decode(command));
      return command;
    }),
  async *snapshot() {},
  async restore() {},
});

const session = { sessionId: 1, sequence: 1, answeredBelow: 1 };
const pay = new TextEncoder().encode("pay 10");
const entry = encodeLogCommand({ kind: "session", timeMs: 0, session, command: pay });

machine.apply([{ index: 1, command: encodeLogCommand({ kind: "open-session", timeMs: 0 }) }]);
machine.apply([{ index: 2, command: entry }]);
machine.apply([{ index: 3, command: entry }]); // the client had no answer, and asked again
console.log(seen); // [ 'pay 10' ]

const TCP = "packages/transport/src/tcp";
const SESSION = "packages/transport/src/session";

/** The shape of a `MutantsOfTarget`. `@quorate/sim` depends on this package, not the reverse. */
interface Mutants {
  readonly target: string;
  readonly maxSeeds: number;
  readonly mutants: readonly Record<"bug" | "file" | "original" | "planted", string>[];
}

const mutants: Mutants = {
  target: "tcp",
  maxSeeds: 10_000,
  mutants: [
    {
      bug: "the backlog of a node that has exited makes its successor a duplicate",
      file: `${TCP}/connection.ts`,
      original: "else wait(this.#bytesReceived);",
      planted: "else onResult(true);",
    },
    {
      bug: "a duplicate displaces a node whose reply waits behind a backlog",
      file: `${TCP}/connection.ts`,
      original: "else wait(this.#bytesReceived);",
      planted: "else onResult(false);",
    },
    {
      bug: "the event loop gets no turn within a chunk",
      file: `${TCP}/connection.ts`,
      original: "this.#context.clock.now() >= untilMs",
      planted: "false",
    },
    {
      bug: "progress within a large frame is reported only for requests",
      file: `${TCP}/connection.ts`,
      original: "this.#peerWantsProgress ||",
      planted: "this.#decoder.incompleteKind === undefined ||",
    },
    {
      bug: "stop() gives up after a second, although the peer makes progress",
      file: `${TCP}/flush.ts`,
      original: "flushTimeoutMs ?? MAX_FLUSH_MS",
      planted: "flushTimeoutMs ?? DEFAULT_FLUSH_TIMEOUT_MS",
    },
    {
      bug: "stop() gives up without saying so",
      file: `${TCP}/flush.ts`,
      original: "if (doubt === undefined)",
      planted: "if (doubt === undefined || gaveUp)",
    },
    {
      bug: "a FIN is returned before the frames that precede it are handled",
      file: `${TCP}/connection.ts`,
      original: "socket.allowHalfOpen = true;",
      planted: "",
    },
    {
      bug: "nothing is read ahead, so a sender with a short flushTimeoutMs loses its backlog",
      file: `${TCP}/inbox.ts`,
      original: "context.platform.maxReadAheadBytes",
      planted: "0",
    },
    {
      bug: "everything is read ahead",
      file: `${TCP}/inbox.ts`,
      original: "this.#socket.pause();",
      planted: ";",
    },
    {
      bug: "a stopping node confirms the messages that arrive with a greeting",
      file: `${TCP}/tcp-peer.ts`,
      original: "if (this.#flush) connection.end(this.#flush.error);\n    connection.start(rest);",
      planted: "connection.start(rest); if (this.#flush) connection.end(this.#flush.error);",
    },
    {
      bug: "a silent peer stays connected",
      file: `${TCP}/connection.ts`,
      original: "this.#pinged = true;",
      planted: "",
    },
    {
      bug: "the refusal of a closed socket leaves a timer, which delays the exit",
      file: `${TCP}/handshake.ts`,
      original: "if (socket.destroyed) return;",
      planted: "",
    },
    {
      bug: "protocol numbers are never reused",
      file: `${SESSION}/protocol-names.ts`,
      original: "this.#numbers.clear();",
      planted: ";",
    },
    {
      bug: "an unread chunk retains the socket's buffer",
      file: `${SESSION}/windowed-stream.ts`,
      original: "2 * chunk.length < chunk.buffer.byteLength",
      planted: "false",
    },
    {
      bug: "a write beyond the window keeps the caller's buffer",
      file: `${SESSION}/windowed-stream.ts`,
      original: "Math.max(this.#credit, MAX_COPIED_BYTES)",
      planted: "this.#credit",
    },
    {
      bug: "streams fill the link, and requests wait behind them",
      file: `${TCP}/outbox.ts`,
      original: "pacesStreams = true",
      planted: "pacesStreams = false",
    },
  ],
};

export default mutants;

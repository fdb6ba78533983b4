import { createHash } from "node:crypto";
import { type Identities, userOf } from "../core/acl.ts";
import type { WriteResult } from "../core/writes.ts";
import { KeeperError } from "../keeper-error.ts";
import { type EventType, OPCODE, STATUS, type Status } from "../protocol/codes.ts";
import { Reader, Writer } from "../protocol/jute.ts";
import {
  type Handshake,
  parseHandshake,
  parseRead,
  parseWrite,
  type Read,
} from "../protocol/requests.ts";
import { writeResult } from "../protocol/responses.ts";
import { formatSession, type KeeperClient } from "./clients.ts";
import { Frames } from "./frames.ts";
import type { KeeperServer } from "./keeper-server.ts";
import { Liveness } from "./liveness.ts";
import { restoreWatches, serveRead } from "./reads.ts";
import { textResponse } from "./text-commands.ts";
import type { Watcher } from "./watches.ts";
import { randomId } from "./write-queue.ts";

/** The part of a TCP socket that a connection uses. */
export interface ClientSocket {
  readonly writableLength: number;
  write(bytes: Uint8Array): unknown;
  /** Closes the socket after sending what has been written. */
  destroySoon(): void;
  destroy(): unknown;
  pause(): unknown;
  resume(): unknown;
}

type State =
  /** The handshake has not arrived. */
  | { readonly kind: "new"; readonly acceptedAtMs: number }
  /** The log entry that opens or resumes the session is being committed. */
  | { readonly kind: "attaching"; readonly handshake: Handshake; readonly password: string }
  | { readonly kind: "open" }
  /** The last request has been read, and awaits its response. */
  | { readonly kind: "ending" }
  | { readonly kind: "closed" };

/** A request that waits for its turn. */
type Pending = { readonly xid: number; readonly bytes: number; readonly readAtMs: number } & (
  | { readonly kind: "write"; readonly isLast: boolean }
  | { readonly kind: "read"; readonly read: Read; readonly identities: Identities }
  | { readonly kind: "status"; readonly status: Status }
);

const MAX_HANDSHAKE_BYTES = 1_024;
const HANDSHAKE_TIMEOUT_MS = 10_000;
/** At any of these three limits, the connection reads no further requests. */
const MAX_PENDING = 2_000;
const MAX_PENDING_BYTES = 4 * 1_024 * 1_024;
const PAUSE_OUTPUT_BYTES = 1_024 * 1_024;
/** A client that leaves this much of its responses and events unread is disconnected. */
const MAX_OUTPUT_BYTES = 64 * 1_024 * 1_024;
const MAX_IDENTITIES = 16;
const MAX_CREDENTIAL_BYTES = 1_024;
const PASSWORD_BYTES = 16;
const EVENT_XID = -1;
const PING_XID = -2;
/** For an event that reports the changes during a reconnection. */
const NO_ZXID = -1;
const CONNECTED_STATE = 3;

/**
 * One client's connection. Requests take effect and are answered in order: writes go to the log at
 * once, and a read runs right after this node has applied the write before it. `Liveness` decides
 * when the session is renewed, and how long a request may wait.
 */
export class Connection implements Watcher {
  readonly id: number;
  session = 0;
  identities: Identities = [];
  readonly #server: KeeperServer;
  readonly #socket: ClientSocket;
  readonly #address: string | undefined;
  readonly #frames = new Frames();
  readonly #output = new Writer();
  readonly #pending: Pending[] = [];
  readonly #liveness = new Liveness();
  #state: State;
  #pendingBytes = 0;
  /** Whether `#output` holds a response, which needs a recent renewal. Watch events need none. */
  #hasUnsentResponse = false;
  #isSocketPaused = false;
  #isProceedScheduled = false;

  constructor(server: KeeperServer, socket: ClientSocket, address: string | undefined) {
    this.#address = address;
    this.#server = server;
    this.#socket = socket;
    this.id = randomId(server.env.random);
    this.#state = { kind: "new", acceptedAtMs: server.env.clock.now() };
  }

  get client(): KeeperClient {
    const session = this.session === 0 ? undefined : formatSession(this.session);
    return { address: this.#address, session };
  }

  get outstandingRequests(): number {
    return this.#pending.length;
  }

  receive(bytes: Buffer): void {
    if (this.#state.kind === "ending" || this.#state.kind === "closed") return;
    this.#frames.add(bytes);
    this.proceed();
  }

  /** Handles the requests that have arrived, up to the limits. Call it when the socket has drained. */
  proceed(): void {
    this.#guarded(() => {
      if (this.#state.kind === "new") this.#readHandshake();
      this.#readRequests();
    });
    const shouldPause = this.#state.kind === "attaching" || this.#isFull;
    if (shouldPause && !this.#isSocketPaused) this.#socket.pause();
    if (!shouldPause && this.#isSocketPaused) this.#socket.resume();
    this.#isSocketPaused = shouldPause;
    this.#flush();
  }

  /** Takes the result of this connection's oldest operation. */
  complete(result: WriteResult): void {
    this.#guarded(() => {
      if (this.#state.kind === "attaching") return this.#attached(this.#state, result);
      const pending = this.#shift();
      if (typeof result === "number") this.#respond(pending.xid, () => result);
      else this.#respond(pending.xid, () => (writeResult(this.#output, result), STATUS.ok));
      if (pending.kind === "write" && pending.isLast) this.#end();
      else this.#serveReads();
    });
    this.#proceedSoon();
  }

  notify(type: EventType, path: string, zxid: number = NO_ZXID): void {
    const output = this.#output;
    output.frame(() =>
      output.int(EVENT_XID).long(zxid).int(STATUS.ok).int(type).int(CONNECTED_STATE).text(path),
    );
    this.#guarded(() => this.#requireReading());
    this.#proceedSoon();
  }

  /** @param requestedAtMs When the renewal that the leader has confirmed was requested. */
  renewed(requestedAtMs: number): void {
    if (this.#liveness.recordRenewal(requestedAtMs)) this.proceed();
  }

  /**
   * Renews the session when that is due. Closes the connection if a request or a renewal waits too
   * long, so that the client tries a node that has a quorum.
   */
  tick(nowMs: number): void {
    if (this.#state.kind === "new") {
      if (nowMs - this.#state.acceptedAtMs > HANDSHAKE_TIMEOUT_MS) this.close();
      return;
    }
    const { busyAtMs } = this.#server.writes;
    this.#allowForBacklog(nowMs, busyAtMs);
    if (this.#liveness.hasStalled(nowMs, this.#isClientWaiting, busyAtMs))
      this.close(new KeeperError("unavailable", "a majority of the nodes did not respond in time"));
    else if (nowMs >= this.#liveness.renewalDueAtMs) this.#server.renew(this);
    else this.#flush();
  }

  /** The client learns only that the connection was lost, and may resume its session. */
  close(cause?: Error): void {
    if (this.#state.kind === "closed") return;
    this.#release(cause);
    this.#socket.destroy();
  }

  get #isClientWaiting(): boolean {
    return this.#state.kind === "attaching" || this.#pending.length > 0 || this.#hasUnsentResponse;
  }

  /** Whether a limit keeps the connection from reading further requests. */
  get #isFull(): boolean {
    if (this.#pending.length >= MAX_PENDING || this.#pendingBytes >= MAX_PENDING_BYTES) return true;
    if (this.#pending.length > 0 && this.#server.writes.isBacklogged) return true;
    return this.#output.length + this.#socket.writableLength >= PAUSE_OUTPUT_BYTES;
  }

  /** Keeps a client connected, and its session alive, while the node is busy with other writes. */
  #allowForBacklog(nowMs: number, busyAtMs: number): void {
    // A response that is held back waits for the leader, not for the backlog.
    if (this.#hasUnsentResponse) return;
    this.#liveness.recordProgress(busyAtMs);
    if (!this.#isSocketPaused || this.#pending.length === 0) return;
    // The client's pings wait behind its unread requests, so the node assumes that one has arrived.
    this.#liveness.recordActivity(nowMs);
    if (this.#liveness.needsPingResponse(nowMs, busyAtMs)) {
      this.#guarded(() => this.#respond(PING_XID, () => STATUS.ok));
      this.#flush();
    }
  }

  /** Responds to a four-letter command, or proposes to open or resume the session. */
  #readHandshake(): void {
    const server = this.#server;
    const text = textResponse(this.#frames.prefix, server);
    if (text !== undefined) return this.#end(Buffer.from(text));
    const frame = this.#frames.next(MAX_HANDSHAKE_BYTES);
    if (!frame) return;
    if (!server.acceptsSessions) return this.close();
    const handshake = parseHandshake(new Reader(frame));
    const { minSessionTimeoutMs, maxSessionTimeoutMs } = server.settings;
    const isNew = handshake.session === 0;
    const timeoutMs = Math.min(
      Math.max(handshake.timeoutMs, minSessionTimeoutMs),
      maxSessionTimeoutMs,
    );
    this.session = isNew ? randomId(server.env.random) : handshake.session;
    const operation = {
      kind: isNew ? "open" : "resume",
      session: this.session,
      connection: this.id,
      timeoutMs,
      password: isNew ? server.env.secret(PASSWORD_BYTES).toString("latin1") : handshake.password,
    } as const;
    this.#state = { kind: "attaching", handshake, password: operation.password };
    this.#liveness.timeoutMs = timeoutMs;
    this.#liveness.recordProgress(server.env.clock.now());
    server.writes.add(operation);
  }

  /** The attachment went through the log, so this node knows every session and every zxid. */
  #attached({ handshake, password }: State & { kind: "attaching" }, result: WriteResult): void {
    // A client whose session has ended must learn that, whatever data it has seen.
    if (result !== STATUS.sessionExpired && handshake.lastZxid > this.#server.state.zxid)
      throw new KeeperError(
        "corrupt",
        "the client has seen a later zxid, so it has used another ensemble",
      );
    if (result === STATUS.quotaExceeded)
      throw new KeeperError(
        "too-many",
        this.#server.isRestored
          ? "the sessions are at their limit"
          : "a restore has not finished; if it was interrupted, start it again",
      );
    const output = this.#output;
    output.frame(() => {
      if (result === STATUS.ok)
        output.int(0).int(this.#liveness.timeoutMs).long(this.session).data(password);
      else output.int(0).int(0).long(0).data("\0".repeat(PASSWORD_BYTES));
      if (handshake.hasReadOnlyField) output.boolean(false);
    });
    if (result !== STATUS.ok) return this.#end();
    this.#server.addresses.set(this.session, this.id, this.#address);
    this.#state = { kind: "open" };
    this.#hasUnsentResponse = true;
  }

  #readRequests(): void {
    const nowMs = this.#server.env.clock.now();
    while (this.#state.kind === "open" && !this.#isFull) {
      const frame = this.#frames.next(this.#server.settings.maxRequestBytes);
      if (!frame) return;
      this.#liveness.recordActivity(nowMs);
      if (!this.#isClientWaiting) this.#liveness.recordProgress(nowMs);
      this.#handle(frame, nowMs);
    }
  }

  #handle(frame: Buffer, readAtMs: number): void {
    const input = new Reader(frame);
    const xid = input.int();
    const type = input.int();
    const bytes = frame.length;
    this.#server.requests++;
    if (type === OPCODE.ping) return this.#respond(xid, () => STATUS.ok);
    const { identities } = this;
    if (parseWrite(type, input)) {
      const isLast = type === OPCODE.closeSession;
      if (isLast) this.#state = { kind: "ending" };
      this.#push({ kind: "write", xid, bytes, readAtMs, isLast });
      const request = frame.subarray(4);
      return this.#server.writes.add({
        kind: "write",
        session: this.session,
        connection: this.id,
        identities,
        request,
      });
    }
    const read = parseRead(type, input);
    if (read) this.#push({ kind: "read", xid, bytes, readAtMs, read, identities });
    else {
      const status = type === OPCODE.auth ? this.#authenticate(input) : STATUS.unimplemented;
      if (status === STATUS.authFailed) this.#state = { kind: "ending" };
      this.#push({ kind: "status", xid, bytes, readAtMs, status });
    }
    this.#serveReads();
  }

  #authenticate(input: Reader): Status {
    input.int(); // The type, which is always 0.
    const scheme = input.text();
    const credentials = input.bytes();
    if (scheme !== "digest" || credentials.length > MAX_CREDENTIAL_BYTES) return STATUS.authFailed;
    this.identities = [...new Set([...this.identities, digestOf(credentials)])];
    return this.identities.length > MAX_IDENTITIES ? STATUS.authFailed : STATUS.ok;
  }

  /** Serves the requests before the next write. */
  #serveReads(): void {
    while (this.#state.kind !== "closed" && this.#pending[0] && this.#pending[0].kind !== "write") {
      const pending = this.#shift();
      if (pending.kind === "read") this.#serve(pending);
      else if (pending.kind === "status") {
        this.#respond(pending.xid, () => pending.status);
        if (pending.status === STATUS.authFailed) this.#end();
      }
    }
  }

  #serve({ xid, read, identities }: Pending & { kind: "read" }): void {
    const { state, watches } = this.#server;
    const context = {
      tree: state.tree,
      watches,
      watcher: this,
      session: this.session,
      identities,
      output: this.#output,
    };
    if (read.kind !== "setWatches") return this.#respond(xid, () => serveRead(read, context));
    restoreWatches(read, context);
    this.#respond(xid, () => STATUS.ok);
  }

  /** @param writeBody Returns the status, and writes nothing unless that is `ok`. */
  #respond(xid: number, writeBody: () => Status): void {
    const output = this.#output;
    output.frame(() => {
      const statusAt = output.int(xid).long(this.#server.state.zxid).length;
      output.int(STATUS.ok);
      const status = writeBody();
      if (status === STATUS.ok) return;
      output.length = statusAt;
      output.int(status);
    });
    this.#hasUnsentResponse = true;
    this.#requireReading();
  }

  #requireReading(): void {
    if (this.#output.length + this.#socket.writableLength <= MAX_OUTPUT_BYTES) return;
    throw new KeeperError(
      "too-many",
      `the client has left more than ${MAX_OUTPUT_BYTES} bytes unread`,
    );
  }

  #push(pending: Pending): void {
    this.#pending.push(pending);
    this.#pendingBytes += pending.bytes;
  }

  #shift(): Pending {
    const pending = this.#pending.shift()!;
    this.#pendingBytes -= pending.bytes;
    this.#server.countResponse(pending.readAtMs);
    return pending;
  }

  #proceedSoon(): void {
    if (this.#isProceedScheduled) return;
    this.#isProceedScheduled = true;
    queueMicrotask(() => {
      this.#isProceedScheduled = false;
      this.proceed();
    });
  }

  /** Sends the output, unless it holds a response that must wait for a renewal. */
  #flush(): void {
    if (this.#output.length === 0 || this.#state.kind === "closed") return;
    const nowMs = this.#server.env.clock.now();
    if (this.#hasUnsentResponse) {
      if (!this.#liveness.mayRespond(nowMs)) return this.#server.renew(this);
      this.#hasUnsentResponse = false;
      this.#liveness.recordResponse(nowMs);
    }
    const wasFull = this.#isFull;
    this.#socket.write(this.#output.take());
    // A socket that has sent everything at once reports no drain.
    if (wasFull && !this.#isFull) this.#proceedSoon();
  }

  /** Sends the last response, and closes the connection. */
  #end(bytes: Buffer = this.#output.take()): void {
    this.#release();
    this.#socket.write(bytes);
    this.#socket.destroySoon();
  }

  #release(cause?: Error): void {
    // A late attachment would take the session from the client's next connection.
    if (this.#state.kind === "attaching") this.#server.writes.cancel(this.id);
    this.#state = { kind: "closed" };
    this.#server.release(this, cause);
  }

  /** A fault of the client closes only its connection. */
  #guarded(work: () => void): void {
    try {
      work();
    } catch (error) {
      if (!(error instanceof KeeperError)) throw error;
      this.close(error);
    }
  }
}

/** Returns the identity for credentials of the form `USER:PASSWORD`. The protocol prescribes SHA-1. */
export function digestOf(credentials: Buffer): string {
  return `${userOf(credentials.toString())}:${createHash("sha1").update(credentials).digest("base64")}`;
}

// A client that pipelines writes and reads of its own znode, watches another client's znode and
// holds an ephemeral one. It checks every response against the guarantees of a session.
import { type Clock, integerBetween, pick, type Random } from "@quorate/runtime";
import assert from "node:assert/strict";
import { OPEN_ACL, writeAcl } from "../src/core/acl.ts";
import { OPCODE, STATUS } from "../src/protocol/codes.ts";
import { Reader, Writer } from "../src/protocol/jute.ts";
import { Frames } from "../src/server/frames.ts";

/** A connection to a node, as the client sees it. */
export interface Link {
  send(bytes: Buffer): void;
  close(): void;
}

export interface LinkListener {
  onBytes(bytes: Buffer): void;
  onClose(): void;
  /** Whether the client is waiting for a response. */
  isWaiting(): boolean;
}

export interface ClientContext {
  readonly clock: Clock;
  readonly random: Random;
  /** Returns undefined if the chosen node is down. */
  connect(listener: LinkListener): Link | undefined;
  hasEnded(session: number): boolean;
  cover(name: string): void;
  onOperation(): void;
  isFinishing(): boolean;
}

export const TIMEOUT_MS = 4_000;
/** Longer than a node may take to give up, so that the simulation notices if it does not. */
const GIVE_UP_MS = 6_000;
const EPHEMERAL = 1;

type Check = (status: number, body: Reader) => void;

export class SimulatedClient implements LinkListener {
  session = 0;
  /** When the last response arrived. */
  lastContactMs = -Infinity;
  readonly #context: ClientContext;
  readonly #path: string;
  readonly #watched: string;
  #password = "";
  #link: Link | undefined;
  #frames = new Frames();
  #expected: (readonly [xid: number, check: Check])[] = [];
  #isConnected = false;
  #waitingSinceMs = 0;
  #xid = 0;
  #zxid = 0;
  /** The version of its own znode, unless a write of an earlier connection is in doubt. */
  #version: number | undefined;
  #acknowledgedVersion = 0;
  /** The `mzxid` of the watched znode when the watch was set, and whether the watch has fired. */
  #watch: { readonly mzxid: number; hasFired: boolean } | undefined;

  constructor(context: ClientContext, path: string, watched: string) {
    this.#context = context;
    this.#path = path;
    this.#watched = watched;
  }

  isWaiting(): boolean {
    return !this.#isConnected || this.#expected.length > 0;
  }

  /** Acts once. */
  step(): void {
    const { clock, random } = this.#context;
    if (!this.#link) return this.#connect();
    if (!this.isWaiting()) this.#waitingSinceMs = clock.now();
    const choice = this.#context.isFinishing() ? 1 : random.next();
    if (clock.now() - this.#waitingSinceMs > GIVE_UP_MS || choice < 0.03) return this.onClose();
    if (choice < 0.05 && !this.isWaiting()) {
      // The process dies with no write in doubt, and its successor opens a new session.
      this.onClose();
      return this.#forgetSession();
    }
    if (!this.#isConnected || this.#expected.length > 20) return;
    const requests =
      choice < 0.5
        ? [this.#readWatched]
        : [this.#write, this.#write, this.#read, this.#failMulti, this.#readWatched];
    for (let count = integerBetween(random, 1, 4); count > 0; count--) pick(random, requests)();
  }

  onClose(): void {
    this.#link?.close();
    this.#link = undefined;
    this.#isConnected = false;
    this.#expected = [];
    this.#version = undefined;
  }

  onBytes(bytes: Buffer): void {
    this.#frames.add(bytes);
    for (let frame; this.#link && (frame = this.#frames.next(Infinity));) {
      const input = new Reader(frame);
      if (this.#isConnected) this.#onResponse(input);
      else this.#onHandshake(input);
    }
  }

  #connect(): void {
    this.#link = this.#context.connect(this);
    this.#frames = new Frames();
    this.#waitingSinceMs = this.#context.clock.now();
    this.#send((output) =>
      output.int(0).long(this.#zxid).int(TIMEOUT_MS).long(this.session).data(this.#password),
    );
  }

  #onHandshake(input: Reader): void {
    input.int();
    if (input.int() === 0) {
      assert(this.#context.hasEnded(this.session), "a live session is reported as expired");
      this.#context.cover("expiries");
      this.onClose();
      return this.#forgetSession();
    }
    const session = input.long();
    if (this.session !== 0) this.#context.cover("resumed sessions");
    assert.equal(session, this.session || session, "a session was replaced silently");
    this.session = session;
    this.#password = input.data()!;
    this.#isConnected = true;
    this.lastContactMs = this.#waitingSinceMs = this.#context.clock.now();
    if (this.#watch?.hasFired === false) {
      this.#request(OPCODE.setWatches, (output) =>
        output.long(this.#zxid).int(1).text(this.#watched).int(0).int(0),
      );
    }
    this.#create(this.#path, 0);
    this.#create(`/session-${session}`, EPHEMERAL);
    this.#read();
  }

  #forgetSession(): void {
    this.session = 0;
    this.#password = "";
    this.#watch = undefined;
  }

  #onResponse(input: Reader): void {
    const xid = input.int();
    const zxid = input.long();
    const status = input.int();
    if (xid === -1) {
      assert.equal(this.#watch?.hasFired, false, "an event arrived without a watch");
      this.#watch.hasFired = true;
      return this.#context.cover("events");
    }
    const [expectedXid, check] = this.#expected.shift() ?? [];
    assert.equal(xid, expectedXid, "responses are out of order");
    assert(zxid >= this.#zxid, "the zxid went backwards");
    this.#zxid = zxid;
    this.lastContactMs = this.#waitingSinceMs = this.#context.clock.now();
    this.#context.onOperation();
    check!(status, input);
  }

  #create(path: string, flags: number): void {
    this.#request(
      OPCODE.create,
      (output) => (writeAcl(output.text(path).data(""), OPEN_ACL), output.int(flags)),
      (status) => assert(status === STATUS.ok || status === STATUS.nodeExists, `create: ${status}`),
    );
  }

  readonly #write = (): void =>
    this.#request(
      OPCODE.setData,
      (output) => output.text(this.#path).data("x").int(-1),
      (status, body) => {
        assert.equal(status, STATUS.ok);
        this.#observe(statOf(body).version, 1);
      },
    );

  readonly #read = (): void =>
    this.#request(
      OPCODE.exists,
      (output) => output.text(this.#path).boolean(false),
      (status, body) => {
        assert.equal(status, STATUS.ok, "a read does not see an earlier create");
        this.#observe(statOf(body).version, 0);
      },
    );

  #observe(version: number, writes: number): void {
    assert(version >= this.#acknowledgedVersion + writes, "an acknowledged write is lost");
    if (this.#version !== undefined)
      assert.equal(
        version,
        this.#version + writes,
        "a write was repeated, reordered or applied late",
      );
    this.#version = this.#acknowledgedVersion = version;
  }

  readonly #failMulti = (): void =>
    this.#request(OPCODE.multi, (output) => {
      output.int(OPCODE.setData).boolean(false).int(-1).text(this.#path).data("y").int(-1);
      output.int(OPCODE.check).boolean(false).int(-1).text("/missing").int(-1);
      output.int(-1).boolean(true).int(-1);
    });

  readonly #readWatched = (): void =>
    this.#request(
      OPCODE.getData,
      (output) => output.text(this.#watched).boolean(true),
      (status, body) => {
        if (status === STATUS.noNode) return;
        body.data();
        const { mzxid } = statOf(body);
        const watch = this.#watch;
        if (watch?.hasFired) assert(mzxid > watch.mzxid, "an event arrived without a change");
        else if (watch) assert.equal(mzxid, watch.mzxid, "a change is visible before its event");
        this.#watch = { mzxid, hasFired: false };
      },
    );

  #request(type: number, writeBody: (output: Writer) => unknown, check: Check = () => {}): void {
    const xid = ++this.#xid;
    this.#expected.push([xid, check]);
    this.#send((output) => writeBody(output.int(xid).int(type)));
  }

  #send(writeFrame: (output: Writer) => unknown): void {
    const output = new Writer();
    this.#link?.send(output.frame(() => writeFrame(output)).take());
  }
}

function statOf(input: Reader): { mzxid: number; version: number } {
  input.long();
  const mzxid = input.long();
  input.long();
  input.long();
  return { mzxid, version: input.int() };
}

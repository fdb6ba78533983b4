// A client that sends exactly what it is told to, including what a real client would refuse to send.
import { connect, type Socket } from "node:net";
import { type Acl, OPEN_ACL, readAcl, writeAcl } from "../src/core/acl.ts";
import { OPCODE, STATUS } from "../src/protocol/codes.ts";
import { Reader, Writer } from "../src/protocol/jute.ts";
import { Frames } from "../src/server/frames.ts";

/** An opcode, and the fields after it. */
export interface Request {
  readonly type: number;
  readonly fields: readonly Field[];
}

/** A string is text, a number is an int, and null is null data. */
type Field = string | number | bigint | boolean | null | readonly string[] | { readonly acl: Acl };

export interface Response {
  readonly zxid: number;
  readonly status: number;
  readonly body: Body;
}

export interface Body {
  readonly path?: string;
  readonly data?: string | null;
  readonly acl?: Acl;
  /** Children, ephemeral znodes or identities, sorted. */
  readonly names?: readonly string[];
  readonly count?: number;
  readonly stat?: Stat;
  readonly parts?: readonly (Body & { readonly type: number })[];
  readonly error?: number;
}

export type Stat = Readonly<
  Record<
    "czxid" | "mzxid" | "pzxid" | "version" | "cversion" | "aversion" | "length" | "children",
    number
  >
> & { readonly owner: bigint };

export interface Session {
  readonly id: bigint;
  readonly password: string;
  readonly timeoutMs: number;
  /** The last zxid that the client has seen. */
  readonly zxid?: number;
}

export const FLAG = { ephemeral: 1, sequential: 2, container: 4 } as const;
const NEW_SESSION: Session = { id: 0n, password: "\0".repeat(16), timeoutMs: 60_000 };
const EVENT_XID = -1;
const PING_XID = -2;
const EVENT_NAMES = ["none", "created", "deleted", "changed", "children"];

export function request(type: number, ...fields: Field[]): Request {
  return { type, fields };
}

export function create(
  path: string,
  data: string | null = "",
  flags = 0,
  acl: Acl = OPEN_ACL,
): Request {
  const type = flags === FLAG.container ? OPCODE.createContainer : OPCODE.create2;
  return request(type, path, data, { acl }, flags);
}

export function authenticate(credentials: string, scheme = "digest"): Request {
  return request(OPCODE.auth, 0, scheme, credentials);
}

export function multi(parts: readonly Request[], type: number = OPCODE.multi): Request {
  const fields = parts.flatMap((part) => [part.type, false, -1, ...part.fields]);
  return { type, fields: [...fields, -1, true, -1] };
}

export function encodeRequest({ type, fields }: Request, xid = 1): Buffer {
  return encode([xid, type, ...fields]);
}

export function encodeHandshake(session: Partial<Session> = {}): Buffer {
  const { id, password, timeoutMs, zxid = 0 } = { ...NEW_SESSION, ...session };
  const output = new Writer();
  return output
    .frame(() =>
      writeLong(output.int(0).long(zxid).int(timeoutMs), id).data(password).boolean(false),
    )
    .take();
}

export class RawClient {
  /** Each as `TYPE PATH`. */
  readonly events: string[] = [];
  readonly eventZxids: number[] = [];
  /** Responses with the fixed xid of a ping that no call was waiting for. */
  heartbeats = 0;
  readonly socket: Socket;
  readonly closed: Promise<void>;
  session: Session = NEW_SESSION;
  /** Responses are matched by their order. */
  readonly #waiting: {
    isPing: boolean;
    resolve(input: Reader): void;
    reject(error: Error): void;
  }[] = [];
  #xid = 0;

  /** Takes a socket, or a port on loopback. */
  constructor(target: number | Socket) {
    const socket =
      typeof target === "number"
        ? connect({ port: target, host: "127.0.0.1", noDelay: true })
        : target;
    const frames = new Frames();
    this.socket = socket;
    socket.on("error", () => {}); // `close` follows.
    socket.on("data", (bytes: Buffer) => {
      frames.add(bytes);
      for (let frame; (frame = frames.next(Infinity));) this.#receive(frame);
    });
    this.closed = new Promise((resolve) => socket.on("close", () => resolve()));
    void this.closed.then(() => this.#rejectAll());
  }

  /** Opens or resumes a session. An expired one has the timeout 0. */
  static async open(target: number | Socket, session?: Partial<Session>): Promise<RawClient> {
    const client = new RawClient(target);
    const input = await client.exchange(encodeHandshake(session));
    input.int();
    client.session = { timeoutMs: input.int(), id: readLong(input), password: input.data() ?? "" };
    return client;
  }

  async call(sent: Request): Promise<Response> {
    const xid = ++this.#xid;
    const input = await this.exchange(encodeRequest(sent, xid));
    const echoed = input.int();
    // ZooKeeper answers a ping with a fixed xid.
    if (echoed !== xid && sent.type !== OPCODE.ping)
      throw new Error(`expected xid ${xid}, got ${echoed}`);
    const zxid = input.long();
    const status = input.int();
    const body = status === STATUS.ok ? readBody(sent.type, input) : {};
    if (!input.isAtEnd) throw new Error(`the response to opcode ${sent.type} is too long`);
    return { zxid, status, body };
  }

  /** Sends bytes, and resolves with the next frame that is not an event. */
  exchange(bytes: Buffer): Promise<Reader> {
    return new Promise((resolve, reject) => {
      const isPing = bytes.length === 12 && bytes.readInt32BE(8) === OPCODE.ping;
      this.#waiting.push({ isPing, resolve, reject });
      if (this.socket.destroyed) this.#rejectAll();
      else this.socket.write(bytes);
    });
  }

  /** Leaves the session open. */
  disconnect(): Promise<void> {
    this.socket.destroy();
    return this.closed;
  }

  #receive(frame: Buffer): void {
    const input = new Reader(frame);
    if (frame.readInt32BE() === PING_XID && !this.#waiting[0]?.isPing)
      return void this.heartbeats++;
    if (frame.readInt32BE() !== EVENT_XID) return this.#waiting.shift()?.resolve(input);
    const [_xid, zxid, _status, type, _state] = [
      input.int(),
      input.long(),
      input.int(),
      input.int(),
      input.int(),
    ];
    this.eventZxids.push(zxid);
    this.events.push(`${EVENT_NAMES[type]} ${input.text()}`);
  }

  #rejectAll(): void {
    for (const call of this.#waiting.splice(0)) call.reject(new Error("the connection is closed"));
  }
}

function encode(fields: readonly Field[]): Buffer {
  const output = new Writer();
  const write = (field: Field): unknown => {
    if (field === null) return output.data(null);
    if (typeof field === "string") return output.text(field);
    if (typeof field === "number") return output.int(field);
    if (typeof field === "bigint") return writeLong(output, field);
    if (typeof field === "boolean") return output.boolean(field);
    return "acl" in field ? writeAcl(output, field.acl) : output.list(field, write);
  };
  return output.frame(() => fields.forEach(write)).take();
}

function readBody(type: number, input: Reader): Body {
  const names = (): string[] => input.list(() => input.text()).toSorted();
  switch (type) {
    case OPCODE.create:
    case OPCODE.sync:
      return { path: input.text() };
    case OPCODE.create2:
    case OPCODE.createContainer:
      return { path: input.text(), stat: readStat(input) };
    case OPCODE.exists:
    case OPCODE.setData:
    case OPCODE.setAcl:
      return { stat: readStat(input) };
    case OPCODE.getData:
      return { data: input.data(), stat: readStat(input) };
    case OPCODE.getAcl:
      return { acl: readAcl(input), stat: readStat(input) };
    case OPCODE.getChildren:
    case OPCODE.getEphemerals:
      return { names: names() };
    case OPCODE.getChildren2:
      return { names: names(), stat: readStat(input) };
    case OPCODE.getAllChildrenNumber:
      return { count: input.int() };
    case OPCODE.whoAmI:
      return { names: input.list(() => `${input.text()}:${input.text()}`).toSorted() };
    case OPCODE.addWatch:
    case -1:
      return { error: input.int() };
    case OPCODE.multi:
    case OPCODE.multiRead:
      for (const parts = []; ;) {
        const [part, isEnd] = [input.int(), input.boolean(), input.int()];
        if (isEnd) return { parts };
        parts.push({ type: part, ...readBody(part, input) });
      }
    default:
      return {};
  }
}

function readStat(input: Reader): Stat {
  const [czxid, mzxid, _ctime, _mtime] = [input.long(), input.long(), input.long(), input.long()];
  const versions = { version: input.int(), cversion: input.int(), aversion: input.int() };
  return {
    czxid,
    mzxid,
    ...versions,
    owner: readLong(input),
    length: input.int(),
    children: input.int(),
    pzxid: input.long(),
  };
}

/** ZooKeeper's session IDs exceed 2^53. */
function readLong(input: Reader): bigint {
  return (BigInt(input.int()) << 32n) + BigInt(input.int() >>> 0);
}

function writeLong(output: Writer, value: bigint): Writer {
  return output.int(Number(value >> 32n)).int(Number(BigInt.asIntN(32, value)));
}

/** The parts of `node:net` that the transport uses. A test compares them with real sockets. */
import { EventEmitter } from "node:events";
import type { AddressInfo, Server, Socket } from "node:net";
import { Duplex } from "node:stream";
import type { Random } from "@quorate/runtime";
import type { Platform } from "../src/tcp/platform.ts";
import type { Callback, EventLoop, Handle, World } from "./event-loop.ts";
import { KernelSocket, type LinkOptions } from "./kernel-socket.ts";

/** In one iteration, libuv reads a socket up to 32 times, while each read fills its buffer. */
export const READ_BYTES = 65_536;
const READS_PER_POLL = 32;

type Done = (error?: Error | null) => void;

export class SimulatedSocket extends Duplex implements Handle {
  readonly remoteAddress = "simulated";
  readonly remotePort = 0;
  readonly kernel: KernelSocket;
  /** The bytes of all `data` events. */
  bytesEmitted = 0;
  readonly #loop: EventLoop;
  #blocked: Callback | undefined;
  #isReading = true;
  #hasEnded = false;

  constructor(loop: EventLoop, kernel: KernelSocket) {
    super({ allowHalfOpen: false, highWaterMark: READ_BYTES });
    this.#loop = loop;
    this.kernel = kernel;
    kernel.onChange = () => loop.wake();
    loop.handles.add(this);
    loop.wake();
  }

  *poll(): Iterable<Callback> {
    const { kernel } = this;
    for (let reads = 0; reads < READS_PER_POLL && this.#wantsInput; reads++) {
      if (kernel.unreadBytes === 0) {
        if (kernel.isReset) yield () => this.destroy(systemError("read", "ECONNRESET"));
        else if (kernel.hasReceivedFin) yield () => this.#end();
        break;
      }
      const chunk = kernel.read(READ_BYTES);
      yield () => (this.#isReading = this.push(chunk));
      this.#loop.wake();
      if (chunk.length < READ_BYTES) break;
    }
    if (this.#blocked && (kernel.roomBytes > 0 || kernel.isReset)) yield this.#blocked;
  }

  release(isPowerLoss: boolean): void {
    this.#blocked = undefined;
    this.#loop.handles.delete(this);
    this.kernel.isGone = isPowerLoss;
    this.kernel.close(this.#loop.now());
  }

  override emit(event: string | symbol, ...values: unknown[]): boolean {
    if (event === "data") this.bytesEmitted += (values[0] as Buffer).length;
    return super.emit(event, ...values);
  }

  override _read(): void {
    this.#isReading = true;
    this.#loop.wake();
  }

  override _writev(chunks: { chunk: Buffer }[], done: Done): void {
    this.#send(Buffer.concat(chunks.map(({ chunk }) => chunk)), done);
  }

  override _write(chunk: Buffer, _encoding: string, done: Done): void {
    this.#send(chunk, done);
  }

  override _final(done: Done): void {
    this.kernel.shutdown(this.#loop.now());
    this.#loop.setImmediate(done);
  }

  override _destroy(error: Error | null, done: Done): void {
    this.release(false);
    this.#loop.setImmediate(() => done(error));
  }

  get #wantsInput(): boolean {
    return this.#isReading && !this.#hasEnded && !this.destroyed;
  }

  #end(): void {
    this.#hasEnded = true;
    this.push(null);
    this.read(0);
  }

  #send(bytes: Buffer, done: Done): void {
    this.#blocked = undefined;
    if (this.kernel.isReset) return done(systemError("write", "EPIPE"));
    const rest = bytes.subarray(this.kernel.write(this.#loop.now(), bytes));
    if (rest.length === 0) done();
    else this.#blocked = () => this.#send(rest, done);
  }
}

class SimulatedServer extends EventEmitter implements Handle {
  readonly #loop: EventLoop;
  readonly #ports: Map<number, SimulatedServer>;
  readonly #backlog: KernelSocket[] = [];
  #port = 0;
  isGone = false;

  constructor(loop: EventLoop, ports: Map<number, SimulatedServer>) {
    super();
    this.#loop = loop;
    this.#ports = ports;
  }

  listen({ port }: { readonly port: number }, onListening: Callback): void {
    this.#port = port;
    this.#ports.set(port, this);
    this.#loop.handles.add(this);
    process.nextTick(onListening);
  }

  address(): AddressInfo {
    return { address: "127.0.0.1", family: "IPv4", port: this.#port };
  }

  close(onClosed: Callback): void {
    this.release(false);
    this.#loop.setImmediate(onClosed);
  }

  enqueue(kernel: KernelSocket): void {
    this.#backlog.push(kernel);
    this.#loop.wake();
  }

  /** Accepts one connection per iteration, as Node.js does. */
  *poll(): Iterable<Callback> {
    const kernel = this.#backlog.shift();
    if (kernel) yield () => this.emit("connection", new SimulatedSocket(this.#loop, kernel));
  }

  release(isPowerLoss: boolean): void {
    this.#loop.handles.delete(this);
    this.isGone = isPowerLoss;
    if (isPowerLoss) return;
    this.#ports.delete(this.#port);
    for (const kernel of this.#backlog.splice(0)) kernel.close(this.#loop.now());
  }
}

/** Connects processes by port number. Each connection has a link of its own. */
export class SimulatedSockets {
  readonly #world: World;
  readonly #link: LinkOptions;
  readonly #random: Random;
  readonly #ports = new Map<number, SimulatedServer>();

  constructor(world: World, link: LinkOptions, random: Random) {
    this.#world = world;
    this.#link = link;
    this.#random = random;
  }

  platform(loop: EventLoop, maxReadAheadBytes: number): Platform {
    return {
      clock: loop,
      maxReadAheadBytes,
      setImmediate: (work) => loop.setImmediate(work),
      dial: ({ port }, _credentials, _lookup, onReady) =>
        this.#dial(loop, port).once("connect", onReady) as Duplex as Socket,
      createListener: (_credentials, _timeoutMs, events) => {
        const server: EventEmitter = new SimulatedServer(loop, this.#ports);
        return server.on("connection", (socket: Socket) => events.onSocket(socket)) as Server;
      },
    };
  }

  #dial(loop: EventLoop, port: number): SimulatedSocket {
    const [near, far] = KernelSocket.pair(this.#world, this.#link, this.#random);
    const socket = new SimulatedSocket(loop, near);
    this.#world.at(loop.now() + 2 * this.#link.delayMs, () => {
      const server = this.#ports.get(port);
      if (server?.isGone) return;
      server?.enqueue(far);
      loop.setImmediate(() => {
        if (!server) socket.destroy(systemError("connect", "ECONNREFUSED"));
        else if (!socket.destroyed) socket.emit("connect");
      });
    });
    return socket;
  }
}

function systemError(syscall: string, code: string): Error {
  return Object.assign(new Error(`${syscall} ${code}`), { code, syscall });
}

import { createLocks, type Locks, type LocksOptions } from "../../src/index.ts";
import { CuttableProxy } from "./cuttable-proxy.ts";
import type { OpenedStore, ServerKind } from "./server.ts";
import type { StartedServer } from "@quorate/servers";

/** A test file's server, and the stores, locks and proxies that the current test has opened. */
export class Workbench {
  readonly #kind: ServerKind;
  #server: StartedServer | undefined;
  #closing: (() => Promise<void> | void)[] = [];

  constructor(kind: ServerKind) {
    this.#kind = kind;
  }

  get server(): StartedServer {
    return this.#server!;
  }

  async start(): Promise<void> {
    this.#server = await this.#kind.start();
  }

  async stop(): Promise<void> {
    await this.#server?.stop();
  }

  async connect(port = this.server.port, requestTimeoutMs?: number): Promise<OpenedStore> {
    const opened = await this.#kind.open(port, requestTimeoutMs);
    let closing: Promise<void> | undefined;
    const close = (): Promise<void> => (closing ??= opened.close());
    this.#closing.push(close);
    return { store: opened.store, close };
  }

  /** Creates locks with their own store and client, like those of a separate process. */
  async locks(options: LocksOptions, port?: number): Promise<Locks> {
    const { store } = await this.connect(port);
    const locks = createLocks(store, options);
    this.#closing.push(() => locks.stop());
    return locks;
  }

  async proxy(): Promise<CuttableProxy> {
    const proxy = await CuttableProxy.start(this.server.port);
    this.#closing.push(() => proxy.stop());
    return proxy;
  }

  /** Closes everything that the test opened, in reverse order. */
  async closeAll(): Promise<void> {
    const closing = this.#closing.toReversed();
    this.#closing = [];
    for (const close of closing) await close();
  }
}

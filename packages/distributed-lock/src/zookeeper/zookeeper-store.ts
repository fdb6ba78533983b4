import type { Clock } from "@quorate/runtime";
import { is, type OptionRules } from "@quorate/runtime/options/internal";
import { BackendCalls } from "../store/backend-calls.ts";
import {
  BACKEND_OPTION_RULES,
  type BackendOptions,
  backendTimeouts,
  validate,
  validatedClock,
} from "../store/backend-options.ts";
import { boundedCall, type CallBounds } from "../store/bounded-call.ts";
import type {
  Blockers,
  Contender,
  CoordinationStore,
  JoinRequest,
  ContenderKey,
  Renewal,
  ContenderStatus,
  StoreCall,
  StoreSession,
} from "../store/coordination-store.ts";
import { describeClientError } from "../store/describe-client-error.ts";
import type { Guarantees } from "../store/guarantees.ts";
import { SharedReads } from "../store/shared-reads.ts";
import { StoreError } from "../store/store-error.ts";
import { checkedConnect } from "./checked-connect.ts";
import type { Connection } from "./connection.ts";
import { aheadOf, contendersIn, hasLastNumber, QueuePaths } from "./queue-paths.ts";
import { onSocketError } from "./patch-client.ts";
import { Reader } from "./reader.ts";
import {
  type ConnectZooKeeper,
  isNoNode,
  isRefusal,
  isSessionExpired,
} from "./zookeeper-client.ts";
import { ZooKeeperSession } from "./zookeeper-session.ts";

/** Options for `createZooKeeperStore`. */
export interface ZooKeeperStoreOptions extends BackendOptions {
  /**
   * Absolute path of the parent node of all locks. It is created if it does not exist. Locks with
   * different roots are independent.
   *
   * @default "/quorate-locks"
   */
  readonly root?: string;
  /**
   * Timeout of the ZooKeeper session that the store uses for reads and watches, in milliseconds.
   * Must be greater than 0.
   *
   * @default 10_000
   */
  readonly sessionTimeoutMs?: number;
}

/** Dependencies of `createZooKeeperStore`, for tests and simulation. */
export interface ZooKeeperStoreDependencies {
  /** Clock for timeouts, polling and the expiry of unrenewed sessions. @default systemClock */
  readonly clock?: Clock;
}

/** Number of servers that can be tried within one request timeout. */
const CONNECTS_PER_REQUEST = 3;

/** ZooKeeper rejects empty segments, the segments `.` and `..`, and control characters. */
const ABSOLUTE_PATH = /^(\/(?!\.\.?(\/|$))[^/\p{Cc}]+)+$/u;

const OPTION_RULES: OptionRules<ZooKeeperStoreOptions> = {
  ...BACKEND_OPTION_RULES,
  root: {
    expected: 'an absolute path such as "/locks"',
    accepts: (value) => typeof value === "string" && ABSOLUTE_PATH.test(value),
  },
  sessionTimeoutMs: is.positiveNumber,
};

/** Stores contenders as ephemeral sequential nodes in ZooKeeper. */
export class ZooKeeperStore implements CoordinationStore, AsyncDisposable {
  readonly guarantees: Guarantees = {
    fencing: true,
    fifo: true,
    quorum: true,
    clockDependent: false,
  };
  readonly #connect: ConnectZooKeeper;
  readonly #clock: Clock;
  readonly #connectTimeoutMs: number;
  readonly #calls: BackendCalls;
  readonly #stopBounds: CallBounds;
  readonly #paths: QueuePaths;
  readonly #sessions = new Map<string, ZooKeeperSession>();
  readonly #reader: Reader;
  readonly #reads = new SharedReads();
  /**
   * Prefix of this store's session IDs. It distinguishes its own ended sessions from the sessions
   * of other stores.
   */
  readonly #sessionPrefix = globalThis.crypto.randomUUID();
  #sessionsOpened = 0;
  #connectionError: string | undefined;

  constructor(
    createClient: ConnectZooKeeper,
    given: ZooKeeperStoreOptions,
    dependencies: ZooKeeperStoreDependencies,
  ) {
    const connect = this.#recordingErrors(checkedConnect(createClient));
    const options = validate.options("createZooKeeperStore", given, OPTION_RULES);
    const clock = validatedClock("createZooKeeperStore", dependencies);
    const { root = "/quorate-locks", sessionTimeoutMs = 10_000 } = options;
    this.#connect = connect;
    this.#clock = clock;
    const backend = backendTimeouts(options);
    this.#calls = new BackendCalls(clock, backend, isRefusal);
    this.#stopBounds = { clock, timeoutMs: backend.requestTimeoutMs, signal: undefined, isRefusal };
    this.#connectTimeoutMs = backend.requestTimeoutMs / CONNECTS_PER_REQUEST;
    this.#paths = new QueuePaths(root);
    this.#reader = new Reader(
      connect,
      sessionTimeoutMs,
      this.#connectTimeoutMs,
      clock,
      this.#paths,
    );
  }

  get connectionError(): string | undefined {
    return this.#connectionError;
  }

  async openSession(ttlMs: number, call?: StoreCall): Promise<StoreSession> {
    this.#calls.checkOpen();
    const session = new ZooKeeperSession(this.#connect, ttlMs, this.#connectTimeoutMs, this.#clock);
    try {
      await this.#request(session.connection, call, () =>
        session.connection.makePath(this.#paths.root),
      );
    } catch (error) {
      session.connection.abandon();
      throw error;
    }
    const id = `${this.#sessionPrefix}-${++this.#sessionsOpened}`;
    this.#sessions.set(id, session);
    session.renewed();
    return { id, ttlMs: session.ttlMs };
  }

  async keepAlive(sessionId: string, call?: StoreCall): Promise<Renewal> {
    const session = this.#ownSession(sessionId);
    if (!session) return "expired";
    const result = await this.#request(session.connection, call, () =>
      orExpired(session.connection.barrier(this.#paths.root)),
    );
    if (result === "expired" || session.connection.isOver) {
      this.#sessions.delete(sessionId);
      return "expired";
    }
    session.renewed();
    return { ttlMs: session.ttlMs };
  }

  async closeSession(sessionId: string, call?: StoreCall): Promise<void> {
    const session = this.#ownSession(sessionId);
    if (!session) return;
    this.#sessions.delete(sessionId);
    await this.#calls.run(call, async () => {
      await session.close();
      await this.#checkGone(session);
    });
  }

  async join(request: JoinRequest, call?: StoreCall): Promise<ContenderStatus | "refused"> {
    const session = this.#ownSession(request.sessionId);
    if (!session || session.refuses(request)) return "refused";
    const standing = await this.#request(session.connection, call, () =>
      orExpired(session.inOrder(request, () => this.#join(session, request))),
    );
    return standing === "expired" || session.refuses(request) ? "refused" : standing;
  }

  async standing(
    place: ContenderKey,
    { roles, limit }: Blockers,
    call?: StoreCall,
  ): Promise<Pick<ContenderStatus, "ahead"> | "gone"> {
    const contenders = await this.#viaReader(call, () => this.#reader.contenders(place.queue));
    const ahead = aheadOf(contenders, ({ id }) => id === place.id, { roles, limit });
    return ahead ? { ahead } : "gone";
  }

  async leave(place: ContenderKey, token: bigint | undefined, call?: StoreCall): Promise<void> {
    if (token !== undefined) {
      const session = this.#sessions.get(place.sessionId);
      const connection = session?.connection ?? this.#reader.connection;
      await this.#request(connection, call, () => this.#leave(place, token, session));
      return;
    }
    const session = this.#ownSession(place.sessionId);
    if (!session) return;
    session.refuse(place);
    await this.#request(session.connection, call, () =>
      orExpired(session.inOrder(place, () => this.#leavePermanently(session, place))),
    );
  }

  async contenders(queue: string, limit: number, call?: StoreCall): Promise<readonly Contender[]> {
    return this.#viaReader(call, async () => {
      // A node never changes, so it is read once. Otherwise the front of a busy queue would leave
      // during every attempt.
      let known = new Map<string, Contender>();
      for (;;) {
        const first = (await this.#reader.contenders(queue)).slice(0, limit);
        const found = await Promise.all(
          first.map(async (node) => known.get(node.name) ?? this.#reader.contender(queue, node)),
        );
        const contenders = found.filter((contender) => contender !== undefined);
        // If a contender left before it was read, the listing is incomplete, so list again.
        if (contenders.length === first.length) return contenders;
        known = new Map(contenders.map((contender) => [contender.ref, contender]));
      }
    });
  }

  async whenGone(queue: string, ref: string, call?: StoreCall): Promise<void> {
    const path = `${this.#paths.pathOf(queue)}/${ref}`;
    await this.#calls.wait(call, {
      listen: (wake) => this.#reader.onGone(path, wake),
      look: async () => {
        const node = await this.#viaReader(call, () => this.#reader.connection.node(path));
        return node ? this.#calls.pollMs : "over";
      },
    });
  }

  async whenJoined(queue: string, call?: StoreCall): Promise<void> {
    const path = this.#paths.pathOf(queue);
    await this.#calls.wait(call, {
      listen: async (wake) => {
        await this.#reader.connection.makePath(path);
        return this.#reader.onChildren(path, wake);
      },
      look: async () => {
        const contenders = await this.#viaReader(call, () => this.#reader.contenders(queue));
        return contenders.length > 0 ? "over" : this.#calls.pollMs;
      },
    });
  }

  async readRecord(queue: string, call?: StoreCall): Promise<string | undefined> {
    return this.#viaReader(call, () => this.#reader.record(queue));
  }

  async writeRecord(
    place: ContenderKey,
    token: bigint,
    record: string,
    call?: StoreCall,
  ): Promise<"written" | "gone"> {
    return this.#viaReader(call, async () => {
      // A path is never reused, so a check of the path is also a check of the token.
      const known = this.#sessions.get(place.sessionId)?.nodeOf(place);
      const contender = known?.token === token ? known.path : await this.#reader.find(place, token);
      if (contender === undefined) return "gone";
      const { connection } = this.#reader;
      const path = this.#paths.recordPathOf(place.queue);
      const data = Buffer.from(record);
      if (await connection.setDataIfExists(contender, path, data)) return "written";
      // Either the contender is gone or this is the queue's first record.
      await connection.makePath(path);
      return (await connection.setDataIfExists(contender, path, data)) ? "written" : "gone";
    });
  }

  async stop(): Promise<void> {
    const sessions = [...this.#sessions.values()];
    this.#sessions.clear();
    this.#calls.close();
    this.#reader.abandon();
    // An unresponsive server must not block shutdown. Its sessions expire on their own.
    const closed = Promise.all(sessions.map((session) => session.close()));
    await boundedCall(this.#stopBounds, () => closed).catch(() => {
      for (const { connection } of sessions) connection.reconnect();
    });
  }

  async close(): Promise<void> {
    await this.stop();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
  }

  #recordingErrors(connect: ConnectZooKeeper): ConnectZooKeeper {
    return (sessionTimeoutMs) => {
      const client = connect(sessionTimeoutMs);
      onSocketError(client, (error) => (this.#connectionError = describeClientError(error)));
      client.on("connected", () => (this.#connectionError = undefined));
      return client;
    };
  }

  async #viaReader<T>(call: StoreCall | undefined, operate: () => Promise<T>): Promise<T> {
    return this.#request(this.#reader.connection, call, operate);
  }

  /** Runs a request. After a timeout, drops the connection so that another server is tried. */
  async #request<T>(
    connection: Connection,
    call: StoreCall | undefined,
    operate: () => Promise<T>,
  ): Promise<T> {
    try {
      return await this.#calls.run(call, operate);
    } catch (error) {
      // An error from the client is wrapped as a `cause`, so a timeout is recognized by having
      // none.
      const isTimeout = error instanceof StoreError && error.cause === undefined;
      if (isTimeout && error.code === "unreachable") connection.reconnect();
      throw error;
    }
  }

  /** Returns a session, or `undefined` if it has ended. Throws for a session of another store. */
  #ownSession(sessionId: string): ZooKeeperSession | undefined {
    this.#calls.checkOpen();
    const session = this.#sessions.get(sessionId);
    if (session && !session.connection.isOver) return session;
    this.#sessions.delete(sessionId);
    if (sessionId.startsWith(this.#sessionPrefix)) return undefined;
    throw new StoreError("unsupported", `session ${sessionId} belongs to another store object`);
  }

  async #join(
    session: ZooKeeperSession,
    request: JoinRequest,
  ): Promise<ContenderStatus | "refused"> {
    const { connection } = session;
    const queuePath = this.#paths.pathOf(request.queue);
    let path = await this.#ownNode(session, request);
    for (;;) {
      if (session.refuses(request)) return "refused";
      path ??= await this.#create(connection, request);
      const [contenders, node] = await Promise.all([
        // Concurrent joins share a listing, which starts after each of them has created its node.
        this.#reads.read(`${request.sessionId} ${queuePath}`, async () =>
          contendersIn(await connection.children(queuePath)),
        ),
        connection.node(path),
      ]);
      const ref = path.slice(queuePath.length + 1);
      const ahead = aheadOf(contenders, ({ name }) => name === ref, request.blockers);
      if (node && ahead) {
        session.setNode(request, { path, token: node.createdBy });
        return { token: node.createdBy, ref, ahead };
      }
      // Another client removed the node in the meantime, so create a new one.
      path = undefined;
    }
  }

  /**
   * Finds the node of an earlier join of this place. The server is queried, because the response
   * may have been lost or the node removed.
   */
  async #ownNode(session: ZooKeeperSession, place: ContenderKey): Promise<string | undefined> {
    const isFirst = !session.nodeOf(place) && !session.isUncertain(place);
    // The place stays uncertain unless this join gets as far as `setNode`.
    session.setUncertain(place);
    if (isFirst) return undefined;
    const { connection } = session;
    const [, children] = await Promise.all([
      connection.barrier(this.#paths.root),
      connection.children(this.#paths.pathOf(place.queue)),
    ]);
    const own = contendersIn(children).find(({ id }) => id === place.id);
    return own && `${this.#paths.pathOf(place.queue)}/${own.name}`;
  }

  /**
   * Creates a contender's node. Once a queue's sequence numbers run out, ZooKeeper repeats the
   * highest one, which defines no order. A contender that gets it leaves, and recreates the queue's
   * node to restart at 0. That succeeds once the queue is empty.
   */
  async #create(connection: Connection, request: JoinRequest): Promise<string> {
    const created = await this.#createNode(connection, request);
    if (!hasLastNumber(created)) return created;
    await connection.remove(created);
    await connection.remove(this.#paths.pathOf(request.queue)); // Rejects unless it is empty.
    return this.#createNode(connection, request);
  }

  async #createNode(connection: Connection, request: JoinRequest): Promise<string> {
    const path = this.#paths.newNode(request);
    const data = Buffer.from(request.metadata);
    try {
      return await connection.createEphemeral(path, data);
    } catch (error) {
      if (!isNoNode(error)) throw error;
      await connection.makePath(this.#paths.pathOf(request.queue));
      return connection.createEphemeral(path, data);
    }
  }

  async #leave(
    place: ContenderKey,
    token: bigint,
    session: ZooKeeperSession | undefined,
  ): Promise<void> {
    const known = session?.nodeOf(place);
    if (session && known?.token === token) {
      await orExpired(session.connection.remove(known.path));
      session.clearNode(place);
      return;
    }
    const path = await this.#reader.find(place, token);
    if (path !== undefined) await this.#reader.connection.remove(path);
  }

  async #leavePermanently(session: ZooKeeperSession, place: ContenderKey): Promise<void> {
    const { connection } = session;
    const queuePath = this.#paths.pathOf(place.queue);
    const [, children] = await Promise.all([
      connection.barrier(this.#paths.root),
      connection.children(queuePath),
    ]);
    const own = contendersIn(children).filter(({ id }) => id === place.id);
    await Promise.all(own.map(({ name }) => connection.remove(`${queuePath}/${name}`)));
    session.clearNode(place);
  }

  /**
   * Confirms that a closed session's nodes are gone. The connection may have broken before the
   * ensemble received the close request. ZooKeeper removes a session's nodes in one transaction, so
   * checking one is enough.
   */
  async #checkGone(session: ZooKeeperSession): Promise<void> {
    const [node] = session.nodes;
    if (!node) return;
    const reader = this.#reader.connection;
    const [, left] = await Promise.all([reader.barrier(this.#paths.root), reader.node(node.path)]);
    if (left)
      throw new StoreError("unreachable", "ZooKeeper did not confirm that the session closed");
  }
}

async function orExpired<T>(operation: Promise<T>): Promise<T | "expired"> {
  try {
    return await operation;
  } catch (error) {
    if (isSessionExpired(error)) return "expired";
    throw error;
  }
}

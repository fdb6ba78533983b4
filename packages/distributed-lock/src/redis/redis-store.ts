import { type Clock, systemClock } from "@quorate/runtime";
import { type BackendOptions, validatedBackend } from "../store/backend-options.ts";
import { BackendCalls } from "../store/backend-calls.ts";
import type {
  Blockers,
  Contender,
  CoordinationStore,
  JoinRequest,
  Place,
  Renewal,
  Role,
  Standing,
  StoreCall,
  StoreSession,
} from "../store/coordination-store.ts";
import type { Guarantees } from "../store/guarantees.ts";
import { outliveErrors } from "../store/outlive-errors.ts";
import { StoreError } from "../store/store-error.ts";
import { isRefusal, type RedisClient } from "./redis-client.ts";
import {
  CONTENDERS,
  END_SESSION,
  JOIN,
  KEEP_ALIVE,
  LEAVE,
  OPEN_SESSION,
  READ_RECORD,
  RedisKeys,
  type Script,
  STANDING,
  TIME_LEFT,
  WRITE_RECORD,
} from "./scripts.ts";
import { Subscriptions } from "./subscriptions.ts";

export interface RedisStoreOptions extends BackendOptions {
  /**
   * What the names of all keys and channels begin with; it becomes the hash tag, so that one shard of
   * a cluster has them all. No braces, not empty. Locks of different prefixes know nothing of each
   * other.
   *
   * @default "quorate:locks"
   */
  readonly prefix?: string;
}

/** What the store needs from outside, beside its client. */
export interface RedisStoreDependencies {
  /** For timeouts only. @default systemClock */
  readonly clock?: Clock;
}

const GUARANTEES: Guarantees = {
  fencing: false,
  fifo: true,
  quorum: false,
  clockDependent: true,
};

/** One Redis, or one shard of a cluster. */
export class RedisStore implements CoordinationStore, AsyncDisposable {
  #guarantees: Guarantees = GUARANTEES;
  readonly #client: RedisClient;
  readonly #calls: BackendCalls;
  readonly #base: string;
  readonly #keys: RedisKeys;
  readonly #subscriptions: Subscriptions;

  constructor(
    client: RedisClient,
    options: RedisStoreOptions,
    { clock = systemClock }: RedisStoreDependencies,
  ) {
    outliveErrors(client);
    this.#client = client;
    this.#calls = new BackendCalls(clock, validatedBackend(options), isRefusal);
    this.#base = `{${validatedPrefix(options.prefix ?? "quorate:locks")}}`;
    this.#keys = new RedisKeys(this.#base);
    this.#subscriptions = new Subscriptions(client);
  }

  get guarantees(): Guarantees {
    return this.#guarantees;
  }

  async openSession(ttlMs: number, call?: StoreCall): Promise<StoreSession> {
    const id = globalThis.crypto.randomUUID();
    const wholeMs = Math.ceil(ttlMs);
    const answer = await this.#run(
      OPEN_SESSION,
      this.#keys.ofSession(id),
      [id, String(wholeMs)],
      call,
    );
    const [eviction, ...ended] = answer as [string, ...string[]];
    this.#guarantees =
      eviction === "none" ? GUARANTEES : { ...GUARANTEES, caveat: evictionCaveat(eviction) };
    // Nobody waits for it: what it does not get done is left to the next session.
    for (const other of ended) void this.closeSession(other).catch(() => {});
    return { id, ttlMs: wholeMs };
  }

  async keepAlive(sessionId: string, call?: StoreCall): Promise<Renewal> {
    const keys = this.#keys.ofSession(sessionId).slice(0, 2);
    const ttlMs = (await this.#run(KEEP_ALIVE, keys, [sessionId], call)) as number;
    return ttlMs < 0 ? "expired" : { ttlMs };
  }

  /** Its contenders count no more from the first script on; the others take them out. */
  async closeSession(sessionId: string, call?: StoreCall): Promise<void> {
    const keys = this.#keys.ofSession(sessionId);
    for (;;) {
      const places = (await this.#run(END_SESSION, keys, [sessionId], call)) as string[];
      if (places.length === 0) return;
      await Promise.all(
        places.map((place) => {
          const endOfId = place.indexOf("\n");
          const [id, queue] = [place.slice(0, endOfId), place.slice(endOfId + 1)];
          return this.#run(LEAVE, this.#keys.ofPlace(queue, sessionId), [queue, id, ""], call);
        }),
      );
    }
  }

  async join(request: JoinRequest, call?: StoreCall): Promise<Standing | "refused"> {
    const { queue, sessionId, id, role, metadata, blockers } = request;
    const values = [queue, id, role === "shared" ? "s" : "x", metadata, ...asArguments(blockers)];
    const answer = await this.#run(JOIN, this.#keys.ofPlace(queue, sessionId), values, call);
    const [ref, ...ahead] = answer as string[];
    return ref === undefined ? "refused" : { token: parsedRef(ref).token, ref, ahead };
  }

  async standing(
    { queue, id }: Place,
    blockers: Blockers,
    call?: StoreCall,
  ): Promise<Pick<Standing, "ahead"> | "gone"> {
    const values = [id, ...asArguments(blockers)];
    const answer = await this.#run(STANDING, this.#keys.ofQueue(queue), values, call);
    const [ref, ...ahead] = answer as string[];
    return ref === undefined ? "gone" : { ahead };
  }

  async leave(place: Place, token: bigint | undefined, call?: StoreCall): Promise<void> {
    const { queue, sessionId, id } = place;
    const values = [queue, id, token === undefined ? "" : String(token)];
    await this.#run(LEAVE, this.#keys.ofPlace(queue, sessionId), values, call);
  }

  async contenders(queue: string, limit: number, call?: StoreCall): Promise<readonly Contender[]> {
    const answer = await this.#run(CONTENDERS, this.#keys.ofQueue(queue), [String(limit)], call);
    return (answer as string[]).map((entry) => {
      const endOfRef = entry.indexOf("\n");
      const ref = entry.slice(0, endOfRef);
      return { queue, ...parsedRef(ref), ref, metadata: entry.slice(endOfRef + 1) };
    });
  }

  async whenGone(queue: string, ref: string, call?: StoreCall): Promise<void> {
    await this.#wait(`${this.#base}:gone:${ref}`, call, async (lookCall) => {
      const leftMs = (await this.#run(
        TIME_LEFT,
        this.#keys.ofQueue(queue),
        [ref],
        lookCall,
      )) as number;
      return leftMs < 0 ? "over" : leftMs + 1;
    });
  }

  async whenJoined(queue: string, call?: StoreCall): Promise<void> {
    await this.#wait(`${this.#base}:joined:${queue}`, call, async (lookCall) => {
      const contenders = await this.contenders(queue, 1, lookCall);
      return contenders.length > 0 ? "over" : this.#calls.pollMs;
    });
  }

  async readRecord(queue: string, call?: StoreCall): Promise<string | undefined> {
    const record = await this.#run(READ_RECORD, [this.#keys.ofRecord(queue)], [], call);
    return typeof record === "string" ? record : undefined;
  }

  async writeRecord(
    { queue, id }: Place,
    token: bigint,
    record: string,
    call?: StoreCall,
  ): Promise<"written" | "gone"> {
    const keys = [...this.#keys.ofQueue(queue), this.#keys.ofRecord(queue)];
    const written = await this.#run(WRITE_RECORD, keys, [id, String(token), record], call);
    return written === 1 ? "written" : "gone";
  }

  /** Ends all waits and the connection that listens. Sessions end by their own time. Idempotent. */
  async close(): Promise<void> {
    this.#calls.close();
    await this.#subscriptions.close();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }

  async #wait(
    channel: string,
    call: StoreCall | undefined,
    look: (call: StoreCall | undefined) => Promise<"over" | number>,
  ): Promise<void> {
    await this.#calls.wait(call, {
      listen: (wake) => this.#subscriptions.listen(channel, wake),
      look: () => look(call),
    });
  }

  async #run(
    script: Script,
    keys: string[],
    values: string[],
    call: StoreCall | undefined,
  ): Promise<unknown> {
    const options = { keys, arguments: values };
    return this.#calls.run(call, async () => {
      try {
        return await this.#client.evalSha(script.sha, options);
      } catch (error) {
        // The server was restarted, or sees this script for the first time: surely nothing was done.
        if (!String(error).includes("NOSCRIPT")) throw error;
        return this.#client.eval(script.text, options);
      }
    });
  }
}

function validatedPrefix(prefix: string): string {
  if (prefix !== "" && !/[{}]/.test(prefix)) return prefix;
  throw new StoreError("invalid-option", "prefix must not be empty nor have braces");
}

function asArguments({ roles, limit }: Blockers): string[] {
  return [roles, String(limit)];
}

function parsedRef(ref: string): {
  readonly token: bigint;
  readonly role: Role;
  readonly id: string;
  readonly sessionId: string;
} {
  const [token, role, id] = ref.split(":") as [string, string, string];
  return {
    token: BigInt(token),
    role: role === "s" ? "shared" : "exclusive",
    id,
    sessionId: id.split(".", 1)[0]!,
  };
}

function evictionCaveat(policy: string): string {
  return (
    "the server may remove locks that are held to free memory, and then two may hold one: its " +
    `maxmemory-policy is ${policy}, and should be noeviction`
  );
}

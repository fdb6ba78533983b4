import {
  type Clock,
  type FileSystem,
  pause,
  type Random,
  systemClock,
  systemFileSystem,
  systemRandom,
} from "@quorate/runtime";
import { lockFolder } from "@quorate/runtime/folder-lock";
import type { Transport, Unsubscribe } from "@quorate/transport";
import { makeDurableDirectory } from "@quorate/wal";
import { decode, encode } from "./codec.ts";
import type { Change } from "./core/replica.ts";
import { type Context, covers } from "./core/versions.ts";
import {
  type CopyAnswer,
  type GetAnswer,
  type MissingAnswer,
  protocolOf,
  type Request,
  type WriteAnswer,
} from "./protocol.ts";
import { StoredReplica } from "./stored-replica.ts";

export interface LeaderlessNodeOptions {
  /** Of this node alone. */
  readonly directory: string;
  /** The names of all nodes, this one's among them: each has all keys. A function where nodes come and go. */
  readonly nodes: readonly string[] | (() => readonly string[]);
  /** Where several stores share a transport. @default "store" */
  readonly name?: string;
  /**
   * Bytes of values, which are in memory, above which writes are refused.
   *
   * @default 1 GiB
   */
  readonly maxBytes?: number;
  /**
   * Milliseconds between two questions to another node what is missing here.
   *
   * @default 1_000
   */
  readonly syncEveryMs?: number;
  /** Told once if its disk fails: then it takes and answers nothing more. */
  readonly onFailure?: (error: Error) => void;
}

export interface LeaderlessNodeDependencies {
  /** Started by the caller, and stopped by it after the node. */
  readonly transport: Transport;
  readonly clock?: Clock;
  readonly random?: Random;
  readonly fileSystem?: FileSystem;
}

const GIB = 2 ** 30;
const MESSAGE_BYTES = 1_048_576;
const TIMEOUT_MS = 5_000;
/** Of a key that many write to without reading it; then it takes only writes that replace some. */
const MAX_SIBLINGS = 1_000;

/** A node of the store. Any of them takes any write, whether or not it reaches the others. */
export interface LeaderlessNode extends AsyncDisposable {
  /** How many keys it has. */
  readonly size: number;
  /** Takes part no longer, and closes its files. */
  stop(): Promise<void>;
}

/** @throws {FileSystemError} `in-use`; {WalError} when the log is damaged. */
export async function startLeaderlessNode(
  options: LeaderlessNodeOptions,
  {
    transport,
    clock = systemClock,
    random = systemRandom,
    fileSystem = systemFileSystem,
  }: LeaderlessNodeDependencies,
): Promise<LeaderlessNode> {
  const { directory } = options;
  await makeDurableDirectory(fileSystem, directory);
  const lock = fileSystem === systemFileSystem ? await lockFolder(directory) : undefined;
  try {
    const stored = await StoredReplica.open(`${directory}/log`, { fileSystem, random });
    return new Node(options, { transport, clock, stored, lock });
  } catch (error) {
    await lock?.[Symbol.asyncDispose]();
    throw error;
  }
}

interface Parts {
  readonly transport: Transport;
  readonly clock: Clock;
  readonly stored: StoredReplica;
  readonly lock: AsyncDisposable | undefined;
}

class Node implements LeaderlessNode {
  readonly #parts: Parts;
  readonly #nodes: LeaderlessNodeOptions["nodes"];
  readonly #protocol: string;
  readonly #maxBytes: number;
  readonly #everyMs: number;
  readonly #onFailure: (error: Error) => void;
  readonly #ending = new AbortController();
  /** What each peer had seen when it asked last. */
  readonly #seenBy = new Map<string, Context>();
  readonly #unsubscribe: Unsubscribe;
  readonly #syncing: Promise<void>;
  #stopping: Promise<void> | undefined;

  constructor(
    {
      nodes,
      name,
      maxBytes = GIB,
      syncEveryMs = 1_000,
      onFailure = () => {},
    }: LeaderlessNodeOptions,
    parts: Parts,
  ) {
    this.#onFailure = onFailure;
    this.#parts = parts;
    this.#nodes = nodes;
    this.#protocol = protocolOf(name);
    this.#maxBytes = maxBytes;
    this.#everyMs = syncEveryMs;
    this.#unsubscribe = parts.transport.onRequest(this.#protocol, async (from, bytes) => {
      const request = decode(bytes) as Request;
      return encode(await this.#answer(from, request), "deflate" in request);
    });
    this.#syncing = this.#sync();
  }

  get size(): number {
    return this.#parts.stored.replica.size;
  }

  stop(): Promise<void> {
    this.#stopping ??= this.#stop();
    return this.#stopping;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  get #peers(): readonly string[] {
    const nodes = typeof this.#nodes === "function" ? this.#nodes() : this.#nodes;
    return nodes.filter((node) => node !== this.#parts.transport.nodeId);
  }

  async #stop(): Promise<void> {
    this.#ending.abort();
    this.#unsubscribe();
    await this.#syncing;
    await this.#parts.stored.close().catch(() => {});
    await this.#parts.lock?.[Symbol.asyncDispose]();
  }

  async #answer(from: string, request: Request): Promise<unknown> {
    const { stored } = this.#parts;
    const { replica } = stored;
    switch (request.kind) {
      case "get":
        return replica.get(request.key) satisfies GetAnswer;
      case "write":
        return this.#write(request);
      case "take":
        await this.#take(request.changes);
        return {};
      case "missing": {
        this.#seenBy.set(from, request.seen.upTo);
        this.#forget();
        const changes = replica.missing(request.seen, MESSAGE_BYTES);
        return { seen: replica.seen, ...(changes && { changes }) } satisfies MissingAnswer;
      }
      case "copy":
        return { changes: replica.copy(request.after, MESSAGE_BYTES) } satisfies CopyAnswer;
    }
  }

  async #write({
    key,
    value,
    context,
    copies,
    timeoutMs,
  }: Request & { readonly kind: "write" }): Promise<WriteAnswer> {
    const { stored, clock } = this.#parts;
    if (value && stored.replica.bytes + value.length > this.#maxBytes) return { kind: "full" };
    const { siblings } = stored.replica.get(key);
    const left = siblings.filter(({ dot }) => !covers(context, dot)).length;
    if (left >= MAX_SIBLINGS) return { kind: "full" };
    // The bytes are a view on the request.
    const own = value && Uint8Array.from(value);
    const change = stored.replica.write(key, own, context);
    let written = 0;
    let enough = (): void => {};
    const waiting = new Promise<void>((resolve) => (enough = resolve));
    const count = (): void => {
      if (++written >= copies) enough();
    };
    const told = this.#peers.map((peer) =>
      this.#ask(peer, { kind: "take", changes: [change] }, timeoutMs).then(count, () => {}),
    );
    const kept = this.#keep([change]).then(count, () => {});
    await pause(clock, timeoutMs, [], Promise.race([waiting, Promise.all([kept, ...told])]));
    return { kind: "written", copies: written };
  }

  async #take(changes: readonly Change[]): Promise<void> {
    if (changes.length === 0) return;
    for (const change of changes) this.#parts.stored.replica.take(change);
    await this.#keep(changes);
  }

  async #keep(changes: readonly Change[]): Promise<void> {
    try {
      await this.#parts.stored.keep(changes);
    } catch (error) {
      if (!this.#ending.signal.aborted) this.#onFailure(error as Error);
      // What it has in memory is no promise: others must not hear of it.
      this.#unsubscribe();
      this.#ending.abort();
      throw error;
    }
  }

  /** Asks one peer after the other what is missing here. */
  async #sync(): Promise<void> {
    const { signal } = this.#ending;
    for (let at = 0; !signal.aborted; at++) {
      const peers = this.#peers;
      const peer = peers[at % peers.length];
      if (peer) await this.#syncWith(peer).catch(() => {});
      await pause(this.#parts.clock, this.#everyMs, [signal]);
    }
  }

  async #syncWith(peer: string): Promise<void> {
    const { replica } = this.#parts.stored;
    while (!this.#ending.signal.aborted) {
      const ask: Request = { kind: "missing", seen: replica.seen, deflate: true };
      const { changes, seen } = await this.#ask<MissingAnswer>(peer, ask);
      if (!changes) return this.#copyFrom(peer, seen.upTo);
      if (changes.length === 0) return;
      await this.#take(changes);
    }
  }

  async #copyFrom(peer: string, upTo: Context): Promise<void> {
    const { stored } = this.#parts;
    const taken = new Set<string>();
    for (let after = ""; ;) {
      const ask: Request = { kind: "copy", after, deflate: true };
      const { changes } = await this.#ask<CopyAnswer>(peer, ask);
      if (changes.length === 0) break;
      await this.#take(changes);
      for (const { key } of changes) taken.add(key);
      after = changes.at(-1)!.key;
    }
    stored.replica.copied(upTo, taken);
    await stored.clean();
  }

  /** What all peers have seen, nobody has to be told of any more. */
  #forget(): void {
    const seenBy = this.#peers.map((peer) => this.#seenBy.get(peer));
    if (!seenBy.every((seen) => seen !== undefined)) return;
    const { replica } = this.#parts.stored;
    const all = [replica.seen.upTo, ...seenBy];
    const least = Object.keys(replica.seen.upTo).map((actor) => {
      return [actor, Math.min(...all.map((upTo) => upTo[actor] ?? 0))] as const;
    });
    replica.forget(Object.fromEntries(least));
  }

  async #ask<Answer>(peer: string, request: Request, timeoutMs = TIMEOUT_MS): Promise<Answer> {
    const { transport } = this.#parts;
    const options = { timeoutMs, signal: this.#ending.signal };
    const answer = await transport.request(peer, this.#protocol, encode(request), options);
    return decode(answer) as Answer;
  }
}

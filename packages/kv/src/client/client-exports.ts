import { Backoff, type Clock, pause, type Random, type Timer } from "@quorate/runtime";
import { unsupportedRelease } from "@quorate/runtime/internal";
import {
  type NodeId,
  type Transport,
  TransportError,
  type TransportStream,
} from "@quorate/transport";
import type { BackupPart } from "../backup/export-backup.ts";
import { decodeExportResponse, encodeExportRequest } from "../backup/export-codec.ts";
import { KvError } from "../kv-error.ts";
import { addFrame, readFrames } from "../protocol/frames.ts";
import { exportsOf, exportsWithoutIdOf, protocolOf } from "../protocol/store-protocol.ts";
import { type CallOptions, RETRY_BACKOFF, type ValidatedClientOptions } from "./client-options.ts";
import { type SetSilenceTimer, silenceTimers } from "./stream-silence.ts";

/** Requests backup parts from the nodes in round-robin order. Followers can serve them too. */
export class ClientExports {
  readonly #options: ValidatedClientOptions;
  readonly #protocol: string;
  readonly #transport: Transport;
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #setSilenceTimer: SetSilenceTimer;
  readonly #stopping: AbortSignal;

  constructor(
    options: ValidatedClientOptions,
    dependencies: { transport: Transport; clock: Clock; random: Random },
    stopping: AbortSignal,
  ) {
    this.#options = options;
    this.#protocol = protocolOf(options.store);
    this.#transport = dependencies.transport;
    this.#clock = dependencies.clock;
    this.#random = dependencies.random;
    this.#setSilenceTimer = silenceTimers(options, dependencies);
    this.#stopping = stopping;
  }

  async from(revision: number, { signal, timeoutMs }: CallOptions): Promise<BackupPart> {
    const untilMs = this.#clock.now() + (timeoutMs ?? this.#options.timeoutMs);
    const backoff = new Backoff(RETRY_BACKOFF, this.#random);
    const signals = [signal, this.#stopping];
    const throwIfEnded = (): void => {
      signal?.throwIfAborted();
      if (this.#stopping.aborted) throw new KvError("stopped", "the client was stopped");
    };
    for (let attempt = 1; ; attempt++) {
      throwIfEnded();
      const nodes = this.#options.nodes();
      // The timeout grows with each attempt, so that an export succeeds even if all nodes are slow.
      const attemptMs = Math.ceil(attempt * this.#options.attemptTimeoutMs);
      const failure = await this.#request(
        nodes[attempt % nodes.length]!,
        revision,
        attemptMs,
        signals,
      );
      if (!(failure instanceof Error)) return failure;
      if (failure instanceof KvError) throw failure;
      throwIfEnded();
      if (this.#clock.now() >= untilMs) {
        const message = `no node could export the store: ${failure.message}`;
        throw new KvError("unavailable", message, { cause: failure });
      }
      await pause(this.#clock, backoff.next(), signals);
    }
  }

  async #open(node: NodeId, signal: AbortSignal): Promise<TransportStream> {
    let cause: TransportError | undefined;
    for (const protocol of [exportsOf(this.#protocol), exportsWithoutIdOf(this.#protocol)]) {
      try {
        return await this.#transport.openStream(node, protocol, { signal });
      } catch (error) {
        if (!(error instanceof TransportError && error.code === "no-handler")) throw error;
        cause ??= error;
      }
    }
    const release = unsupportedRelease(`node "${node}"`);
    throw new Error(`${cause!.message}; if it serves this store, ${release}`, { cause });
  }

  /** Returns the part, a `KvError` if the store rejects the export, or another error to retry. */
  async #request(
    node: NodeId,
    fromRevision: number,
    timeoutMs: number,
    signals: readonly (AbortSignal | undefined)[],
  ): Promise<BackupPart | Error> {
    const controller = new AbortController();
    const end = (): void => controller.abort(new Error("the export was aborted"));
    for (const each of signals) each?.addEventListener("abort", end, { once: true });
    const release = (): void => {
      controller.abort();
      for (const each of signals) each?.removeEventListener("abort", end);
    };
    let timer: Timer | undefined;
    const restartTimer = (): void => {
      timer?.cancel();
      timer = this.#setSilenceTimer(node, timeoutMs, () =>
        controller.abort(new Error(`${node} sent nothing for ${timeoutMs} ms`)),
      );
    };
    /** Runs `call` with a timeout, which resets the stream. */
    const withTimeout = async <T>(call: () => Promise<T>): Promise<T> => {
      restartTimer();
      try {
        return await call();
      } finally {
        timer?.cancel();
      }
    };
    try {
      const { signal } = controller;
      const stream = await withTimeout(() => this.#open(node, signal));
      const request: Uint8Array[] = [];
      addFrame(request, encodeExportRequest({ fromRevision, timeoutMs }));
      await stream.write(Buffer.concat(request));
      const frames = readFrames(stream, restartTimer);
      const next = async (): Promise<Uint8Array> => {
        const { value, done } = await withTimeout(() => frames.next());
        if (!done) return value;
        throw new TransportError("stream-reset", `${node} ended the stream too early`);
      };
      let reply = decodeExportResponse(await next());
      let extras: Pick<BackupPart, "storeId" | "history" | "isStoreEncrypted" | "stateHashes"> = {};
      while (reply.kind === "hashing" || reply.kind === "hashes" || reply.kind === "store") {
        if (reply.kind === "store") extras = { ...extras, ...reply };
        if (reply.kind === "hashes") {
          const hashes = { start: reply.start, end: reply.end };
          extras = { ...extras, stateHashes: () => Promise.resolve(hashes) };
        }
        reply = decodeExportResponse(await next());
      }
      if (reply.kind === "part") {
        return { ...extras, ...reply, [Symbol.asyncIterator]: () => chunks(next, release) };
      }
      release();
      if (reply.kind === "unreadable") return new Error(`${node} is not up to date`);
      const { code, compactRevision } = reply;
      return new KvError(code, `the store rejected the export: ${code}`, { compactRevision });
    } catch (error) {
      release();
      // The node's message could not be decoded. Another node may run a compatible version.
      return error instanceof KvError ? new Error(`${node}: ${error.message}`) : (error as Error);
    }
  }
}

/** A generator alone would not call `end` if it is closed before its first chunk. */
function chunks(
  next: () => Promise<Uint8Array>,
  end: () => void,
): AsyncIterableIterator<Uint8Array> {
  const generator = readChunks(next, end);
  return {
    next: () => generator.next(),
    return: (value) => generator.return(value).finally(end),
    throw: (error) => generator.throw(error).finally(end),
    [Symbol.asyncIterator]: () => generator,
  };
}

async function* readChunks(
  next: () => Promise<Uint8Array>,
  end: () => void,
): AsyncGenerator<Uint8Array> {
  try {
    for (let chunk = await next(); chunk.length > 0; chunk = await next()) yield chunk;
  } catch (error) {
    const message = `lost the connection to the exporting node: ${(error as Error).message}`;
    throw new KvError("unavailable", message, { cause: error });
  } finally {
    end();
  }
}

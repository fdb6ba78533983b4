/**
 * The program of each worker thread.
 *
 * @packageDocumentation
 */
import { type MessagePort, parentPort, workerData } from "node:worker_threads";
import { systemClock } from "@quorate/runtime";
import { forwardLogs } from "@quorate/runtime/threads/internal";
import type { ExchangeBatch } from "../core/exchange/exchange-batch.ts";
import type { StoredLayer } from "../core/state/layer.ts";
import { SubtaskLoop } from "../run/subtask-loop.ts";
import { WatermarkAlignment } from "../run/watermark-alignment.ts";
import { loadProgram, loadState } from "./load-program.ts";
import {
  type PeerMessage,
  receivedError,
  type RowsPlace,
  sentError,
  type SentLayer,
  type ThreadCommand,
  type ThreadData,
  type ThreadEvent,
} from "./thread-messages.ts";

/**
 * Runs one subtask in a worker thread. It follows the main thread's commands and exchanges batches
 * with the other workers.
 */
class ThreadSubtask {
  readonly #parent: MessagePort;
  readonly #data: ThreadData;
  /**
   * Ports by subtask. This subtask's own entry is null, and its messages are delivered directly.
   */
  readonly #peers: readonly (MessagePort | null)[];
  #loop: SubtaskLoop | undefined;
  /** Messages that arrived before the subtask was open. */
  readonly #early: (() => void)[] = [];
  #calls = 0;
  /** Pending requests for stored rows, by call number. */
  readonly #pendingReads = new Map<number, PendingRead>();

  constructor(parent: MessagePort, data: ThreadData) {
    this.#parent = parent;
    this.#data = data;
    this.#peers = data.peers;
    this.#peers.forEach((peer, subtask) => {
      peer?.on("message", (message: PeerMessage) => this.#onPeerMessage(subtask, message));
    });
    parent.on("message", (command: ThreadCommand) => this.#onCommand(command));
  }

  #onCommand(command: ThreadCommand): void {
    // Defer these instead of dropping them, or the main thread would wait forever.
    const isEarly = !this.#loop && (command.kind === "barrier" || command.kind === "metrics");
    if (isEarly) this.#early.push(() => this.#onCommand(command));
    else this.#execute(command).catch((error: unknown) => this.#fail(error));
  }

  async #execute(command: ThreadCommand): Promise<void> {
    switch (command.kind) {
      case "start":
        await this.#start();
        return this.#report({ kind: "started" });
      case "barrier":
        return this.#loop?.barrier(command.id, command.isFinal);
      case "commit":
        await this.#loop?.commit(command.id);
        return this.#report({ kind: "committed", id: command.id });
      case "metrics": {
        const metrics = await this.#loop?.metrics();
        return metrics && this.#report({ kind: "metrics", metrics });
      }
      case "rows":
        this.#pendingReads.get(command.call)?.resolve(command.bytes);
        return void this.#pendingReads.delete(command.call);
      case "unread":
        this.#pendingReads.get(command.call)?.reject(receivedError(command.error));
        return void this.#pendingReads.delete(command.call);
      case "close":
        await this.#loop?.close();
        return this.#report({ kind: "closed" });
    }
  }

  async #start(): Promise<void> {
    const { program, argument, subtask, subtasks, restored, alignment, options } = this.#data;
    if (this.#data.forwardsLogs) forwardLogs((line) => this.#report({ kind: "log", line }));
    const { pipeline, codec } = await loadProgram(program, argument);
    const { batchRecords, credits, state, ...rest } = options;
    const loop = new SubtaskLoop(
      pipeline.graph,
      {
        ...rest,
        codec,
        state: state && (await loadState(state)),
        clock: systemClock,
        alignment: new WatermarkAlignment(alignment, subtask, subtasks),
        subtask,
        subtasks,
        restored: restored.map((layer, at) => this.#stored(layer, at)),
        exchange: {
          batchRecords,
          credits,
          send: (edge, target, batch) => this.#send(edge, target, batch),
          onForwarded: (edge, writer) => this.#credit(edge, writer),
        },
      },
      {
        onPart: (part) => this.#report({ kind: "part", part }),
        onDeferring: (isDeferring) => this.#report({ kind: "deferring", isDeferring }),
        onNeedsCheckpoint: () => this.#report({ kind: "needs-checkpoint" }),
        onEnded: () => this.#report({ kind: "ended" }),
        onFailed: (error) => this.#fail(error),
      },
    );
    await loop.open();
    this.#loop = loop;
    for (const handle of this.#early.splice(0)) handle();
    loop.run();
  }

  /** Rebuilds a layer. Rows that were not sent with it are requested on demand. */
  #stored({ id, operators }: SentLayer, layer: number): StoredLayer {
    const stored = [...operators].map(([operator, { own, groups }]) => {
      const all = [...groups].map(([group, bytes]) => {
        const read = (): Promise<Uint8Array> => this.#read({ layer, operator, group });
        return [group, bytes ?? { read }] as const;
      });
      return [operator, { own, groups: new Map(all) }] as const;
    });
    return { id, operators: new Map(stored) };
  }

  #read(rows: RowsPlace): Promise<Uint8Array> {
    const call = this.#calls++;
    this.#report({ kind: "read", call, rows });
    return new Promise((resolve, reject) => this.#pendingReads.set(call, { resolve, reject }));
  }

  #send(edge: number, target: number, batch: ExchangeBatch): void {
    const { subtask } = this.#data;
    const peer = this.#peers[target];
    if (!peer) {
      this.#loop?.subtask.job.gates[edge]?.receive(subtask, batch);
      return this.#loop?.wake();
    }
    const message: PeerMessage = { edge, batch };
    peer.postMessage(message, buffersOf(batch));
  }

  #credit(edge: number, writer: number): void {
    const peer = this.#peers[writer];
    const message: PeerMessage = { edge, credit: 1 };
    if (peer) peer.postMessage(message, []);
    else this.#loop?.subtask.job.outputs[edge]?.credit(writer, 1);
  }

  #onPeerMessage(peer: number, message: PeerMessage): void {
    const loop = this.#loop;
    if (!loop) return void this.#early.push(() => this.#onPeerMessage(peer, message));
    const { job } = loop.subtask;
    if ("batch" in message) job.gates[message.edge]?.receive(peer, message.batch);
    else job.outputs[message.edge]?.credit(peer, message.credit);
    loop.wake();
  }

  #fail(error: unknown): void {
    this.#report({ kind: "failed", error: sentError(error) });
  }

  #report(event: ThreadEvent): void {
    this.#parent.postMessage(event, []);
  }
}

interface PendingRead {
  readonly resolve: (bytes: Uint8Array) => void;
  readonly reject: (error: Error) => void;
}

/** Returns the buffers that only this batch uses, which can be transferred without a copy. */
function buffersOf({ values, timestampsMs, marks }: ExchangeBatch): ArrayBuffer[] {
  const views: readonly ArrayBufferView[] = [
    timestampsMs,
    marks,
    ...(values instanceof Uint8Array ? [values] : []),
  ];
  return views.flatMap(({ buffer, byteLength }) => {
    const isAlone = buffer instanceof ArrayBuffer && buffer.byteLength === byteLength;
    return isAlone && byteLength > 0 ? [buffer] : [];
  });
}

// This module is the entry point of a worker thread, and does nothing in the main thread.
if (parentPort) {
  const subtask = new ThreadSubtask(parentPort, workerData as ThreadData);
  void subtask;
}

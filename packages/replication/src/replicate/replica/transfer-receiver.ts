import type { Install, TransferEntry } from "../entries/entry.ts";
import type { StoredKey } from "../keys/stored-keys.ts";
import { StateDecoder } from "../state/state-codec.ts";
import { StateSize } from "../state/state-size.ts";

/** A transfer in progress. Calls are suspended until it is installed or aborted. */
export interface Transfer {
  readonly id: string;
  /** Whether a release that logs writes has begun it. */
  readonly isCurrent?: true;
  /** Only in logs of calls: whether it is installed, and holds calls back for a migration. */
  readonly isHeld: boolean;
  /** Same as in the `begin` entry. */
  readonly pauseMs?: number | undefined;
  parts: number;
  /** The parts received so far, by frame. */
  readonly frames: Uint8Array[][];
}

/** A transfer that is complete. */
export interface Received {
  readonly install: Install;
  /** The state and the timers, or whichever of them it has. */
  readonly values: readonly object[];
  readonly keys: readonly StoredKey[];
}

/** Follows the entries of transfers on a replica. */
export class TransferReceiver {
  transfer: Transfer | undefined;
  #decoder = new TransferDecoder();

  constructor(transfer?: Transfer) {
    this.transfer = transfer;
  }

  /**
   * Returns the transfer that this entry completes.
   *
   * @param isCurrent Whether a release that logs writes wrote the entry. Its `begin` replaces
   * whichever transfer an earlier release has left open.
   */
  apply(entry: TransferEntry, isCurrent: boolean): Received | undefined {
    const { transfer } = this;
    if (entry.kind === "begin") {
      const { id, pauseMs, replaces } = entry;
      if (isCurrent ? !transfer?.isCurrent : replaces === transfer?.id)
        this.#open({
          id,
          isHeld: false,
          pauseMs,
          parts: 0,
          frames: [],
          ...(isCurrent && { isCurrent }),
        });
    } else if (entry.id !== transfer?.id) return undefined;
    else if (entry.kind === "abort") this.#open(undefined);
    else if (transfer.isHeld) return undefined;
    else if (entry.kind === "install") return this.#finish(transfer, entry);
    else if (entry.part === transfer.parts) {
      transfer.parts++;
      (transfer.frames[entry.frame] ??= []).push(entry.bytes);
      this.#decoder.advance(transfer.frames, entry.frame);
    }
    return undefined;
  }

  #finish({ id, parts, frames }: Transfer, install: Install): Received | undefined {
    if (install.parts !== parts) return undefined;
    const count = Number(!install.keepsState) + Number(install.timersFrom !== undefined);
    const values = this.#decoder.finish(frames, count + Number(install.hasKeys ?? false));
    this.#open(install.hold ? { id, isHeld: true, parts: 0, frames: [] } : undefined);
    const keys = (values[count] ?? []) as StoredKey[];
    return { install, values: values.slice(0, count), keys };
  }

  #open(transfer: Transfer | undefined): void {
    this.transfer = transfer;
    this.#decoder = new TransferDecoder();
  }
}

/** Decodes a transfer's frames as they arrive, so that its installation does not block the node. */
class TransferDecoder {
  readonly #values: object[] = [];
  #decoder = new StateDecoder(new StateSize());
  #decodedFrames = 0;

  /** @param count The number of frames that have all their parts. */
  advance(frames: readonly Uint8Array[][], count: number): void {
    for (; this.#decodedFrames < count; this.#decodedFrames++) {
      this.#decoder.add(Buffer.concat(frames[this.#decodedFrames]!));
      if (!this.#decoder.isComplete) continue;
      this.#values.push(this.#decoder.finish());
      this.#decoder = new StateDecoder(new StateSize());
    }
  }

  /**
   * Returns the state, the timers and the keys, or whichever of them the transfer has.
   *
   * @throws {ReplicationError} `corrupt` if it has fewer than `count` of them.
   */
  finish(frames: readonly Uint8Array[][], count: number): readonly object[] {
    this.advance(frames, frames.length);
    // If a value is missing, the decoder is incomplete, so its `finish` throws.
    return this.#values.length < count ? [this.#decoder.finish()] : this.#values;
  }
}

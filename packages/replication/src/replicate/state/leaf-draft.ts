import type { Draft, Writes } from "./draft.ts";
import { copyLeaf } from "./value-kind.ts";

/**
 * The draft of a Date or a byte array. Native code rejects proxies of these, so the action receives
 * a copy, which is compared with the original afterwards.
 */
export class LeafDraft implements Draft {
  readonly base: Date | Uint8Array;
  readonly view: Date | Uint8Array;
  readonly path: number;

  constructor(base: Date | Uint8Array, path: number) {
    this.base = base;
    this.view = copyLeaf(base);
    this.path = path;
  }

  current(): object {
    return this.view;
  }

  prepare(writes: Writes): void {
    const { base, view } = this;
    if (ArrayBuffer.isView(view)) {
      if (view.length !== (base as Uint8Array).length)
        throw new TypeError("a byte array is detached");
      if (Buffer.compare(view, base as Uint8Array) !== 0) writes.record(view);
    } else if (!Object.is(view.getTime(), (base as Date).getTime())) writes.record(view.getTime());
  }

  commit(): void {
    const { base, view } = this;
    if (ArrayBuffer.isView(view)) (base as Uint8Array).set(view);
    else (base as Date).setTime(view.getTime());
  }

  rollback(): void {}
}

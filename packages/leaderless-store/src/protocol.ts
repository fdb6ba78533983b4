import type { Change } from "./core/replica.ts";
import type { SeenState } from "./core/seen.ts";
import type { Context, Sibling } from "./core/versions.ts";

export function protocolOf(store = "store"): string {
  return `quorate/leaderless/${store}`;
}

/** What a node is asked, by clients and other nodes. */
export type Request =
  | { readonly kind: "get"; readonly key: string }
  | {
      readonly kind: "write";
      readonly key: string;
      /** Absent: the key is deleted. */
      readonly value?: Uint8Array;
      readonly context: Context;
      /** On how many nodes it is to be before the answer. */
      readonly copies: number;
      readonly timeoutMs: number;
    }
  | { readonly kind: "take"; readonly changes: readonly Change[] }
  /** Of another node: what does it lack? With `deflate` it can read an answer that is deflated. */
  | { readonly kind: "missing"; readonly seen: SeenState; readonly deflate?: true }
  | { readonly kind: "copy"; readonly after: string; readonly deflate?: true };

export interface GetAnswer {
  readonly siblings: readonly Sibling[];
  readonly context: Context;
}

export type WriteAnswer =
  | { readonly kind: "written"; readonly copies: number }
  /** Nothing was written. */
  | { readonly kind: "full" };

export interface MissingAnswer {
  /** Of the node that answers. */
  readonly seen: SeenState;
  /** Absent: the other one needs a copy of all. */
  readonly changes?: readonly Change[];
}

export interface CopyAnswer {
  readonly changes: readonly Change[];
}

import type { AcceptorState } from "../../core/acceptor-state.ts";
import type { Ballot } from "../../core/ballot.ts";
import type { Cell } from "./cell.ts";
import type { RegisterConfig } from "./register-config.ts";

/** An acceptor's stored state for a key, or undefined if it has none. */
export type KeyState = AcceptorState<Cell> | undefined;

/** A unit of durable state. A later record of the same kind and key replaces it. */
export type RegisterRecord =
  | { readonly kind: "key"; readonly key: string; readonly state: KeyState }
  /** Removes all keys. */
  | { readonly kind: "reset" }
  | { readonly kind: "config"; readonly config: RegisterConfig }
  /** The garbage-collection fence. Must be durable no later than the removal that raised it. */
  | { readonly kind: "forgotten"; readonly ballot: Ballot };

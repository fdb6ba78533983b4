import type { Item } from "./item.ts";
import type { RegisterConfig } from "./register-config.ts";

/**
 * A message between nodes, which batches the items of one turn of the event loop. Items of another
 * epoch are dropped, and the node with the later epoch sends its configuration.
 */
export type Frame =
  | { readonly kind: "items"; readonly epoch: number; readonly items: readonly Item[] }
  /** Reports the sender's epoch, and requests the configuration if a later one exists. */
  | { readonly kind: "epoch"; readonly epoch: number }
  /** Announces a decided configuration. */
  | { readonly kind: "config"; readonly config: RegisterConfig };

import type { Persisted } from "@quorate/replication/internal";
import type { AcceptorState } from "../core/acceptor-state.ts";
import type { Write } from "../core/persistence.ts";
import type { QuorumSystem } from "../core/quorum/quorum-system.ts";
import type { IdentityStorage } from "./identity-record.ts";
import type { SynodRecord } from "./synod-record.ts";

/** Durable storage for a Synod node. */
export interface SynodStorage extends IdentityStorage {
  /**
   * Returns the stored state with a new incarnation, which is durable when this resolves. Called
   * once, before any other method.
   *
   * @param quorums The node's quorums. A storage should record them, and reject other ones with
   * `wrong-directory`, because those could choose a second value.
   */
  load(quorums?: QuorumSystem): Promise<SynodRecord>;
  /**
   * Makes a write durable and resolves to the proof (`write.persisted()`). Concurrent calls must
   * take effect in call order.
   *
   * After a rejection, the node stops and does not write again.
   */
  persist(write: Write<AcceptorState<Uint8Array>>): Promise<Persisted>;
  close(): Promise<void>;
}

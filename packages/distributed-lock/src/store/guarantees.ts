/** The safety and ordering guarantees of a store. */
export interface Guarantees {
  /**
   * Whether the tokens of each queue strictly increase for the store's lifetime, including across
   * failovers. If so, a resource that rejects old tokens is safe regardless of clocks.
   */
  readonly fencing: boolean;
  /** Whether contenders are served in the order in which they joined. */
  readonly fifo: boolean;
  /** Whether acknowledged writes survive the loss of any minority of the store's machines. */
  readonly quorum: boolean;
  /**
   * Whether a jump of the store's wall clock can give a lock two holders. Even if this is false, a
   * lock without a fenced resource is exclusive only while all clocks run at about the same rate.
   */
  readonly clockDependent: boolean;
  /**
   * Describes how the server's version or configuration weakens these guarantees. It is set once a
   * session has been opened, and is absent if no problem is known.
   */
  readonly caveat?: string;
}

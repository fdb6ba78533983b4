/** The argument of a subscription's listener. `Result` is the result of its query. */
export type TopicUpdate<Event, Result = undefined> =
  /** The events of one batch of calls share their log index. */
  | { readonly kind: "event"; readonly index: number; readonly event: Event }
  /** The events up to `index` are unknown. `result` includes exactly those. */
  | { readonly kind: "gap"; readonly index: number; readonly result: Result }
  /** The subscription has ended: its query threw, or its node or cluster can no longer serve it. */
  | { readonly kind: "error"; readonly error: unknown };

/** Options for `subscribe`. */
export interface TopicSubscribeOptions<Name = string, Args = readonly unknown[]> {
  /** The query whose result each gap has. @default none */
  readonly query?: Name | undefined;
  /** The arguments of that query. @default [] */
  readonly args?: Args | undefined;
  /**
   * Called with the reason once no node serves the subscription, and again when one does. The events
   * that were missed, or a gap, follow the second call.
   */
  readonly onConnection?:
    | ((status: { readonly isConnected: boolean; readonly reason: string | undefined }) => void)
    | undefined;
}

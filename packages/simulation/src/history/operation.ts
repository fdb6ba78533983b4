/** A client's request. Each model narrows `op` and `value` to the operations that it defines. */
export interface Invocation {
  readonly op: string;
  /** The register, key, queue or lock that the operation applies to. Keys are independent. */
  readonly key: string;
  /** The operation's argument. Use JSON values, so that the history can be saved. */
  readonly value?: unknown;
}

/**
 * One operation of a history. `call` and `return` can be in any unit, but all operations must use
 * the same clock or sequence.
 */
export interface Operation<Input extends Invocation = Invocation, Output = unknown> {
  readonly client: string;
  readonly input: Input;
  /** The result. `undefined` matches any result, so record a missing value as `null`. */
  readonly output?: Output | undefined;
  readonly call: number;
  /**
   * The time of the response, at or after `call`. `null` marks an open operation, whose outcome is
   * unknown: it can take effect at any time after `call`, or never.
   */
  readonly return: number | null;
}

/** A request to the modelled store. */
export interface Call {
  /** Unique within the client's incarnation. */
  readonly id: number;
  readonly incarnation: string;
  readonly method: string;
  readonly values: readonly unknown[];
}

export interface Reply {
  readonly id: number;
  readonly incarnation: string;
  readonly result: unknown;
}

export const PROTOCOL = "lock";

/** The result of a write that a read-only server has rejected. */
export const READ_ONLY = "READONLY";

/** Encodes a message as JSON, with support for bigints and `undefined`. */
export function encode(message: Call | Reply): Uint8Array {
  const text = JSON.stringify(message, (_, value: unknown) => {
    if (typeof value === "bigint") return { $bigint: value.toString() };
    return value === undefined ? { $undefined: true } : value;
  });
  return new TextEncoder().encode(text);
}

export function decode(bytes: Uint8Array): unknown {
  return JSON.parse(new TextDecoder().decode(bytes), (_, value: unknown) => {
    const { $bigint } = (value ?? {}) as { $bigint?: string };
    return $bigint === undefined ? value : BigInt($bigint);
  }) as unknown;
}

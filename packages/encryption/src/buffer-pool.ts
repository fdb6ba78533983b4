/**
 * Reuses the buffers that hold ciphertext, because faulting in new memory takes longer than
 * encrypting into it.
 */

/** A pooled buffer holds 2 MiB of plaintext as frames, and an index frame. */
export const POOLED_BYTES: number = 2_097_152 + 8_192;
/** Smaller buffers are cheap to allocate. */
const MIN_POOLED_BYTES = 4_096;
const MAX_IDLE_BUFFERS = 4;

const idle: Buffer[] = [];

/** Calls `use` with `length` bytes of uninitialized memory, which it must not retain. */
export async function withBuffer(
  length: number,
  use: (buffer: Buffer) => Promise<void>,
): Promise<void> {
  if (length < MIN_POOLED_BYTES || length > POOLED_BYTES) return use(Buffer.allocUnsafe(length));
  const buffer = idle.pop() ?? Buffer.allocUnsafeSlow(POOLED_BYTES);
  await use(buffer.subarray(0, length));
  if (idle.length < MAX_IDLE_BUFFERS) idle.push(buffer);
}

/** Runs functions as a node does, without a cluster. */
import { ByteReader } from "../src/core/byte-reader.ts";
import { ByteWriter } from "../src/core/byte-writer.ts";
import { runAction } from "../src/replicate/state/run-action.ts";
import { PendingState } from "../src/replicate/state/pending-state.ts";
import { Transaction } from "../src/replicate/state/transaction.ts";
import { applyWrites } from "../src/replicate/state/write-decoder.ts";

/** Runs an action, undoes it, and applies its encoded writes. */
export function applyAction(state, action, { onTouch, Type = Transaction } = {}) {
  const output = { writer: new ByteWriter(), maxBytes: Infinity };
  const result = PendingState.over(state, (pending) => {
    const transaction = new Type(pending);
    return { transaction, ...runAction(transaction, action, output, (copy) => copy) };
  });
  const writes = output.writer.finish();
  if (result.hasWrites) applyWrites(new ByteReader(writes), state, onTouch);
  return { ...result, writes };
}

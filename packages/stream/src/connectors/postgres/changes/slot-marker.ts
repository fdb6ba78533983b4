// A start without a checkpoint may replace an existing slot only if no checkpoint depends on it,
// as after an interrupted snapshot. So a slot has a marker until its first checkpoint: an unused
// physical slot, which survives a crash, retains no WAL and needs no further privilege.
import { createHash } from "node:crypto";
import { quoteText } from "../quote-text.ts";
import type { Session } from "./session.ts";
import { lockKeyOf, readSlot } from "./slot.ts";
import { setupError } from "./tables.ts";

/** A slot's name has at most 63 characters. */
function markerOf(slot: string): string {
  return `${slot.slice(0, 50)}_new_${createHash("sha256").update(slot).digest("hex").slice(0, 8)}`;
}

/** Fails if the slot exists without a marker. */
export async function checkReplaceable(sql: Session, slot: string): Promise<void> {
  if (!(await readSlot(sql, markerOf(slot))) && (await readSlot(sql, slot))) {
    throw setupError(
      sql,
      `has no checkpoint for the existing replication slot ${slot}. If another pipeline or program ` +
        "owns it, use another name. Otherwise restore the checkpoints, or clear the output and " +
        "call dropPostgresSlot to start over",
    );
  }
}

/** Marks a slot that is about to be created or replaced. */
export async function markSlot(sql: Session, slot: string): Promise<void> {
  const marker = markerOf(slot);
  if (await readSlot(sql, marker)) return;
  await checkReplaceable(sql, slot);
  // A server may refuse the marker. `checkReplaceable` then fails after an interrupted snapshot.
  await sql
    .command(`SELECT pg_create_physical_replication_slot(${quoteText(marker)})`)
    .catch(() => {});
}

export async function unmarkSlot(sql: Session, slot: string): Promise<void> {
  await sql.command(`SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots
    WHERE slot_name = ${quoteText(markerOf(slot))}`);
}

/** Removes the marker of a slot that was not created, unless another run is creating it. */
export async function unmarkMissingSlot(sql: Session, slot: string): Promise<void> {
  const locked = await sql.select(`SELECT WHERE pg_try_advisory_lock(${lockKeyOf(slot)})`);
  if (locked.length > 0 && !(await readSlot(sql, slot))) await unmarkSlot(sql, slot);
}

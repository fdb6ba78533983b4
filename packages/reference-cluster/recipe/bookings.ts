// The rule of the hotel: a room goes to the first guest who asks for it, until that guest cancels.
// Both calls are safe to repeat, even if an abandoned attempt arrives after a later call.
import { type KvClient, put, range, remove, utf8, value, version } from "quorate/kv";

export interface Booking {
  hotel: string;
  room: string;
  guest: string;
  /** Chosen by the client: the same for a retry, and a new one to book again after cancelling. */
  id?: string | undefined;
}

export interface BookingEvent extends Booking {
  type: "booked" | "cancelled";
}

const nameOf = ({ hotel, room, guest, id = "1" }: Booking) => `${hotel}/${room}/${guest}/${id}`;
const encode = ({ hotel, room, guest, id = "1" }: Booking) =>
  JSON.stringify({ hotel, room, guest, id });

/** An event for the counts, and a mail that is due now. They commit with the change, or never. */
function announce(type: BookingEvent["type"], booking: Booking) {
  const name = `${nameOf(booking)}/${type}`;
  const event = JSON.stringify({ ...booking, type });
  return [put(`event/${name}`, event), put(`outbox/0/${name}`, event)];
}

/** Resolves with "booked", "taken", "already-cancelled", "unavailable" or "unknown". */
export async function book(kv: KvClient, booking: Booking) {
  const room = `booking/${booking.hotel}/${booking.room}`;
  const tombstone = `cancelled/${nameOf(booking)}`;
  const outcome = await kv.transaction({
    compares: [version(room, "=", 0), version(tombstone, "=", 0)],
    success: [put(room, encode(booking)), ...announce("booked", booking)],
    failure: [range(room), range(tombstone)],
  });
  if (outcome.kind === "rejected") return "unavailable"; // This call changed nothing.
  if (outcome.kind === "unknown") return "unknown"; // This call may have booked the room.

  const { succeeded, results } = outcome.result;
  const [holder, cancelled] = results.map((result) => result.kind === "range" && result.kvs[0]);
  if (cancelled) return "already-cancelled";
  return succeeded || (holder && utf8(holder.value) === encode(booking)) ? "booked" : "taken";
}

/** Resolves with "cancelled", "not-booked", "unavailable" or "unknown". */
export async function cancel(kv: KvClient, booking: Booking) {
  const room = `booking/${booking.hotel}/${booking.room}`;
  // Both branches write the tombstone, because an attempt to book may still be in flight.
  const tombstone = put(`cancelled/${nameOf(booking)}`, "");
  const outcome = await kv.transaction({
    compares: [value(room, "=", encode(booking))],
    success: [remove(room), tombstone, ...announce("cancelled", booking)],
    failure: [range(`event/${nameOf(booking)}/cancelled`), tombstone],
  });
  if (outcome.kind === "rejected") return "unavailable";
  if (outcome.kind === "unknown") return "unknown";

  const { succeeded, results } = outcome.result;
  const isRepeat = results[0]?.kind === "range" && results[0].kvs.length > 0;
  return succeeded || isRepeat ? "cancelled" : "not-booked";
}

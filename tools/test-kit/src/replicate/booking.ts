import { defineState } from "@quorate/replication/replicate";

class SeatTaken extends Error {
  override readonly name = "SeatTaken";
  readonly code = "taken";
}

export const HOLD_MS = 5_000;

/** Seats that are held until a timer releases them. `expired` has each run of a timer. */
export const booking = defineState({
  state: { holders: new Map<string, string>(), expired: [] as [seat: string, atMs: number][] },
  actions: {
    hold(state, seat: string, holder: string, forMs: number = HOLD_MS) {
      this.schedule(seat, this.now + forMs, "expire", seat);
      if (state.holders.has(seat) && state.holders.get(seat) !== holder) throw new SeatTaken(seat);
      state.holders.set(seat, holder);
      return this.now + forMs;
    },
    buy(_state, seat: string) {
      return this.cancel(seat);
    },
    expire(state, seat: string) {
      state.holders.delete(seat);
      state.expired.push([seat, this.now]);
      if (seat === "broken") throw new RangeError("planned");
    },
  },
  queries: { holderOf: (state, seat: string) => state.holders.get(seat) },
});

export const expiredSeats = (state: typeof booking.state): string[] =>
  state.expired.map(([seat]) => seat);

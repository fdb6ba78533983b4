/** A definition whose every call shows the state before and after it, and the checks of its feed. */
import { deepStrictEqual, ok } from "node:assert/strict";
import { type Change, defineState } from "@quorate/replication/replicate";
import { withoutFrames } from "../without-frames.ts";

export const ACCOUNTS = ["acme", "globex", "initech"];
export const TOPIC = "bookings";

/** A checksum of all bookings of each account. */
export type Sums = Record<string, number>;

export interface Booking {
  readonly id: number;
  readonly before: Sums;
  readonly after: Sums;
}

const MIGRATED_SUM = 7;

export const accounts = defineState({
  state: { sums: Object.fromEntries<number>(ACCOUNTS.map((name) => [name, 0])) },
  events: {} as Booking,
  actions: {
    book({ sums }, account: string, id: number, _padding: string): Sums {
      const before = { ...sums };
      sums[account] = (31 * sums[account]! + id) % 1_000_003;
      if (id > 0 && id % 7 === 0) throw withoutFrames(new RangeError("declined"));
      this.emit(TOPIC, { id, before, after: { ...sums } });
      return sums;
    },
    bookLater(_state, account: string, id: number): void {
      this.schedule(`later ${id}`, this.now + (id % 900), "book", account, -id, "");
    },
  },
  migrate: ({ sums }: { sums: Sums }) => ({ sums: { ...sums, acme: MIGRATED_SUM } }),
});

// The history compresses a digest of the actions' source text, which a bundler changes.
for (const [name, action] of Object.entries(accounts.actions)) action.toString = () => name;

export type Accounts = typeof accounts;
export type AccountChange = Change<Accounts["actions"], Booking>;

export function bookingOf(change: AccountChange): Booking | undefined {
  if (change.kind !== "action" || change.action !== "book") return undefined;
  deepStrictEqual(
    change.events.map(({ event }) => event.id),
    [change.args[1]],
  );
  return change.events[0]!.event;
}

/** Checks that each booking of a feed starts from the state that the changes before it give. */
export function checkStates(changes: readonly AccountChange[]): void {
  const states: [position: string, sums: Sums | undefined, isMigrated: boolean][] = [];
  let sums: Sums | undefined;
  let isMigrated = false;
  for (const change of changes) {
    ok(change.position > (states.at(-1)?.[0] ?? ""), `${change.position} is out of order`);
    const booking = bookingOf(change);
    if (booking && sums)
      deepStrictEqual(booking.before, sums, `the state before ${change.position}`);
    if (booking) sums = booking.after;
    else if (change.kind === "created")
      [sums, isMigrated] = [accounts.state.sums, change.version > 1];
    else if (change.kind === "migrated")
      [sums, isMigrated] = [sums && { ...sums, acme: MIGRATED_SUM }, true];
    else if (change.kind === "restored") {
      const [, then, wasMigrated] = states.findLast(([position]) => position <= change.to!) ?? [];
      // A backup is migrated if the new cluster has a later version, and a partial feed hides versions.
      const isKnown =
        changes[0]!.kind === "created" &&
        (wasMigrated || isSameEpoch(change.position, states.at(-1)![0]));
      const old =
        isKnown && then && (isMigrated && !wasMigrated ? { ...then, acme: MIGRATED_SUM } : then);
      const [, account] = change.path;
      sums = (old && (account ? sums && { ...sums, [account]: old[account]! } : old)) || undefined;
      if (!isKnown && !wasMigrated) return checkStates(changes.slice(states.length + 1));
    }
    states.push([change.position, sums, isMigrated]);
  }
}

function isSameEpoch(a: string, b: string): boolean {
  return a.slice(0, 8) === b.slice(0, 8);
}

/** Checks that a reader has seen a stretch of `all`, apart from the changes that a loss of all disks undid. */
export function checkStretch(
  all: readonly AccountChange[],
  after: string,
  seen: readonly AccountChange[],
): void {
  const losses = all.filter(
    (change, at) =>
      change.kind === "restored" && !isSameEpoch(change.position, all[at - 1]?.position ?? ""),
  );
  const isKept = ({ position }: AccountChange): boolean =>
    position > all[0]!.position &&
    !losses.some(
      (loss) => loss.kind === "restored" && position > loss.to! && position < loss.position,
    );
  ok(
    seen.every(
      (change, at) =>
        change.position > after ||
        (at === 0 && change.position === after && change.kind !== "action"),
    ),
    "a change is repeated",
  );
  const last = seen.at(-1)?.position ?? after;
  const expected = all.filter(({ position }) => position > after && position <= last);
  deepStrictEqual(
    seen.filter((change) => change.position > after && isKept(change)),
    expected.filter(isKept),
    `the changes after ${after}`,
  );
}

import { type Key, xxh32 } from "@quorate/consistent-hashing";
import type { KeyedChooser } from "./policy.ts";

/** The endpoints of one priority, inside or outside the local zone, whether or not they work. */
export interface Place {
  /** The same in every process. */
  readonly id: number;
  readonly members: readonly { readonly slot: number; readonly weight: number }[];
}

export interface PlacedLane {
  readonly place: Place;
  readonly slots: readonly number[];
  readonly share: number;
}

/**
 * The probabilities with which a lane takes a key that the earlier lanes have left. The key's owner
 * is the endpoint that it hashes to among all members of the place.
 */
interface Claim {
  readonly place: Place;
  readonly slots: ReadonlySet<number>;
  /** Applies if the key's owner is in the lane. */
  readonly ifOwned: number;
  readonly otherwise: number;
}

/** Keeps the choice of a lane independent of a key's position in the hash tables. */
const FIRST_SEED = 0x9e3779b1;

/**
 * Divides keys among lanes by their shares. A lane first takes the keys that its endpoints would own
 * if the whole place worked, so an outage moves the keys of the other endpoints only if it must.
 */
export class KeyedLanes {
  readonly #createOwners: () => KeyedChooser;
  /** By the ID of a place. Health does not change these tables. */
  readonly #owners = new Map<number, { readonly table: KeyedChooser; version: number }>();
  #version = 0;
  #claims: readonly Claim[] = [];

  constructor(createOwners: () => KeyedChooser) {
    this.#createOwners = createOwners;
  }

  update(lanes: readonly PlacedLane[]): void {
    this.#version++;
    this.#claims = lanes.length > 1 ? claimsOf(lanes) : [];
  }

  /** Returns the position of the key's lane among those of `update`. */
  laneOf(key: Key): number {
    return this.#positionIn(this.#claims, key);
  }

  /** Returns the lane that would get the key if these were the lanes. */
  laneAmong<Lane extends PlacedLane>(lanes: readonly Lane[], key: Key): Lane | undefined {
    return lanes[this.#positionIn(claimsOf(lanes), key)];
  }

  #positionIn(claims: readonly Claim[], key: Key): number {
    for (let at = 0; at < claims.length - 1; at++) {
      const { place, slots, ifOwned, otherwise } = claims[at] as Claim;
      const chance = slots.has(this.tableOf(place).ownerOf(key)) ? ifOwned : otherwise;
      // The hash serves as a random number that is the same for a key in every process.
      if (xxh32(key, FIRST_SEED + place.id) < chance * 2 ** 32) return at;
    }
    return claims.length - 1;
  }

  tableOf({ id, members }: Place): KeyedChooser {
    const owners = this.#owners.getOrInsertComputed(id, () => ({
      table: this.#createOwners(),
      version: 0,
    }));
    if (owners.version !== this.#version) {
      owners.table.update({
        slots: Int32Array.from(members, ({ slot }) => slot),
        count: members.length,
      });
      owners.version = this.#version;
    }
    return owners.table;
  }
}

/**
 * A lane must take the fraction `wanted` of the keys that reach it, and its endpoints own the
 * fraction `owned`. The claim satisfies `owned * ifOwned + (1 - owned) * otherwise = wanted`, with
 * `ifOwned` as high as possible.
 */
function claimsOf(lanes: readonly PlacedLane[]): readonly Claim[] {
  return lanes.map(({ place, slots: given, share }, at) => {
    const slots = new Set(given);
    const wanted = share / lanes.slice(at).reduce((sum, lane) => sum + lane.share, 0);
    const owned =
      weightOf(place.members.filter(({ slot }) => slots.has(slot))) / weightOf(place.members);
    const otherwise = wanted > owned ? (wanted - owned) / (1 - owned) : 0;
    return { place, slots, ifOwned: wanted > owned ? 1 : wanted / owned, otherwise };
  });
}

function weightOf(members: Place["members"]): number {
  return members.reduce((sum, { weight }) => sum + weight, 0);
}

import { integerBetween, type Random } from "@quorate/runtime";
import { eraOf } from "./era.ts";

const MAX_ID = 2 ** 52 - 1;

/**
 * Generates an ID from 1 to 2^52 − 1. Do not pass a stream that was forked with a fixed label: it
 * repeats when a node restarts in the same process.
 */
export function randomId(random: Random): number {
  return integerBetween(random, 1, MAX_ID);
}

/**
 * Formats a cluster ID. The era of `term` is appended, so the string changes with each recovery.
 */
export function formatClusterId(id: number, term: number = 0): string {
  const era = eraOf(term);
  return id.toString(16).padStart(13, "0") + (era === 0 ? "" : `-${era.toString(16)}`);
}

/** Generates a string of two IDs, for names that are created often and must never repeat. */
export function randomName(random: Random): string {
  return `${randomId(random).toString(36)}-${randomId(random).toString(36)}`;
}

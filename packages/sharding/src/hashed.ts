import { is } from "@quorate/runtime/options/internal";
import { validate } from "./sharding-error.ts";

const SLOTS = 16_384;
/** The CRC-16 (XMODEM) polynomial, x^16 + x^12 + x^5 + 1. */
const POLYNOMIAL = 0x1021;

/**
 * Prefixes a key with its hash slot, so that any set of keys spreads evenly over the ranges. Keys
 * with the same tag in braces, such as `order/{7}/soup` and `order/{7}/tea`, get the same slot. They
 * stay in one range unless it is split inside that slot, so one transaction can write them all. The
 * slots are those of Redis Cluster.
 */
export function hashed(key: string): string {
  validate.argument("key", key, is.string);
  return `${slotPrefix(slotOf(key))}/${key}`;
}

/** Returns the split points that divide the hashed keys into this many ranges of equal size. */
export function hashedSplits(ranges: number): string[] {
  validate.argument("ranges", ranges, is.integer({ min: 1 }));
  return Array.from({ length: ranges - 1 }, (_, at) => slotPrefix(((at + 1) * SLOTS) / ranges));
}

/** Source: Redis Cluster specification, "Key distribution model". */
export function slotOf(key: string): number {
  const open = key.indexOf("{");
  const close = key.indexOf("}", open + 1);
  const tag = open >= 0 && close > open + 1 ? key.slice(open + 1, close) : key;
  let crc = 0;
  for (const byte of Buffer.from(tag)) {
    crc ^= byte << 8;
    for (let bit = 0; bit < 8; bit++) {
      crc = ((crc << 1) ^ (crc & 0x8000 ? POLYNOMIAL : 0)) & 0xffff;
    }
  }
  return crc % SLOTS;
}

function slotPrefix(slot: number): string {
  return Math.floor(slot).toString(16).padStart(4, "0");
}

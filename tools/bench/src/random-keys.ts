import { seededRandom } from "@quorate/runtime";

/** Distinct keys of about 20 bytes under `order/`, unsorted and the same in every run. */
export function randomKeys(count: number): string[] {
  const random = seededRandom("keys");
  const nextPart = (): string => Math.floor(random.next() * 36 ** 6).toString(36);
  return Array.from({ length: count }, (_, at) => `order/${nextPart().padStart(6, "0")}/${at}`);
}

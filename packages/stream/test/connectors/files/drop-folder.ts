import { gzipSync } from "node:zlib";
import { pick, type Random } from "@quorate/runtime";
import type { SimulatedDisk } from "./simulated-disk.ts";

const HEADER = `${"a long header,".repeat(8)}\n`;
const FILLER = `${"-".repeat(1_500)}\n`.repeat(3);
/** Exports that are equal, start alike, or differ only in their middle. */
const TEXTS = [
  `${HEADER}tea\n`,
  `${HEADER}tea\nrice\n`,
  `${HEADER}milk\n`,
  `${HEADER}salt`,
  `${FILLER}monday\n${FILLER}`,
  `${FILLER}friday\n${FILLER}`,
];

/** Delivers finished files that are never rotated, and puts them aside once they have been read. */
export class DropFolder {
  readonly written: string[] = [];
  readonly #disk: SimulatedDisk;
  readonly #random: Random;
  readonly #files = new Map<string, { readonly text: string; isRead: boolean }>();
  /** The files that were removed since the last complete run. */
  readonly #removed = new Map<string, string>();
  #count = 0;

  constructor(disk: SimulatedDisk, random: Random) {
    this.#disk = disk;
    this.#random = random;
  }

  step(): void {
    const count = ++this.#count;
    const read = [...this.#files].filter(([, { isRead }]) => isRead);
    if (read.length > 0 && pick(this.#random, [true, false])) {
      const [name, { text }] = pick(this.#random, read);
      this.#files.delete(name);
      this.#removed.set(name, text);
      const aside = pick(this.#random, ["", `done/${name}`, `2026/${count}/${name}`]);
      return aside ? this.#disk.rename(name, aside) : this.#disk.remove(name);
    }
    const day = `2026-05-${10 + count}`;
    const name = pick(this.#random, ["orders.csv", `orders-${day}.csv`, `sales-${day}.csv.gz`]);
    const text = pick(this.#random, TEXTS);
    // A file that starts with its predecessor of the same name is an atomic rewrite of it.
    if (this.#files.has(name) || text.startsWith(this.#removed.get(name) ?? "\0")) return;
    // A dated file with the text of `orders.csv` is its copy, if that is replaced afterwards.
    if (name === "orders.csv" && this.#hasUnreadCopy(name)) return;
    this.#disk.write(name, name.endsWith(".gz") ? gzipSync(text) : text);
    if (name !== "orders.csv" && count % 5 === 0) this.#disk.hardLink(name, `link-${name}`);
    else this.#files.set(name, { text, isRead: false });
    this.written.push(...text.trimEnd().split("\n"));
  }

  /** Records that all files have been committed. */
  wasRead(): void {
    this.#removed.clear();
    for (const file of this.#files.values()) file.isRead = true;
  }

  #hasUnreadCopy(name: string): boolean {
    const replaced = this.#removed.get(name) ?? "\0";
    return this.#files.values().some(({ text, isRead }) => !isRead && text.startsWith(replaced));
  }
}

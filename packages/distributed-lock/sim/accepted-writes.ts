import type { HeldLock } from "../src/index.ts";

type Write = Pick<HeldLock, "name" | "token" | "role" | "ref" | "alongside">;

/**
 * Checks each write that a resource accepted against all earlier ones. This is a second, naive
 * implementation of the rules of `FencedResource`.
 */
export class AcceptedWrites {
  readonly #byLock = new Map<string, Write[]>();

  add(write: Write): void {
    const { name, token, role, ref } = write;
    const before = this.#byLock.get(name) ?? [];
    this.#byLock.set(name, before);
    const newer = before.filter((other) => other.token > token);
    for (const other of newer) {
      if (role === "shared" && other.role === "shared") continue;
      if (name === "s" && other.alongside.includes(ref)) continue;
      if (name === "s" && !isNewest(other, before)) continue;
      throw new Error(`${name} accepted token ${token} (${role}) after ${other.token}`);
    }
    before.push(write);
  }
}

function isNewest({ token }: Write, writes: readonly Write[]): boolean {
  return writes.every((other) => other.token <= token);
}

import { webAssembly } from "@quorate/records/internal";

/** Memory that JavaScript shares with a WebAssembly program. */
export interface PagedMemory {
  readonly buffer: ArrayBuffer;
}

type Imports = Readonly<Record<string, Readonly<Record<string, unknown>>>>;

/** Compiled programs by their code. Each thread compiles a program once. */
const modules = new Map<string, object>();

/** Reserves a fixed number of 64 KiB pages. A page costs nothing until it is touched. */
export function reserveMemory(pages: number): PagedMemory {
  return new webAssembly.Memory({ initial: pages, maximum: pages });
}

/** Returns the exports of a new instance of the base64-encoded program. */
export function instantiate(code: string, memory: PagedMemory, imports: Imports): unknown {
  const module = modules.getOrInsertComputed(
    code,
    () => new webAssembly.Module(Buffer.from(code, "base64")),
  );
  return new webAssembly.Instance(module, { ...imports, env: { memory } }).exports;
}

/** Converts an address from a program, which JavaScript receives as a signed 32-bit integer. */
export function addressOf(value: number): number {
  return value >>> 0;
}

import type { FileSystem } from "@quorate/runtime";

export const TO = "/backups";

/** Makes `TO` on a disk lead to `shared`, and returns the disk. */
export function mount<Disk extends FileSystem>(disk: Disk, shared: FileSystem): Disk {
  for (const name of [
    "open",
    "rename",
    "list",
    "remove",
    "makeDirectory",
    "syncDirectory",
  ] as const) {
    const own = disk[name].bind(disk) as (...args: unknown[]) => never;
    disk[name] = (path: string, ...rest: unknown[]) =>
      path.startsWith(TO)
        ? (Reflect.apply(shared[name], shared, [path, ...rest]) as never)
        : own(path, ...rest);
  }
  return disk;
}

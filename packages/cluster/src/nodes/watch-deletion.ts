import { access } from "node:fs/promises";
import { ClusterError } from "../cluster-error.ts";

export const CHECK_INTERVAL_MS = 1_000;

/**
 * Calls `listener` if one of the directories disappears. Its open files would still accept writes,
 * which the node would acknowledge although no restart can read them.
 */
export function watchDeletion(
  directories: readonly string[],
  listener: (error: Error) => void,
): () => void {
  const timer = setInterval(() => {
    for (const directory of directories) {
      access(directory).catch(({ code }: NodeJS.ErrnoException) => {
        if (code !== "ENOENT" || !isWatching) return;
        stop();
        listener(new ClusterError("node-failed", `${directory} was deleted while the node ran`));
      });
    }
  }, CHECK_INTERVAL_MS).unref();
  let isWatching = true;
  const stop = (): void => {
    isWatching = false;
    clearInterval(timer);
  };
  return stop;
}

/** Passes an application's own errors to the logger of `setLogger`, if it declares `useLogger`. */
import { tryToLog } from "@quorate/runtime/internal";

let isUsed = false;

export function setUseLogger(useLogger: boolean = false): void {
  isUsed = useLogger;
}

/** Returns false if the caller must write the event to the process's own output. */
export function tryApplicationLogger(...event: Parameters<typeof tryToLog>): boolean {
  return isUsed && tryToLog(...event);
}

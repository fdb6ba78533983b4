type NextTick = (callback: (...values: never[]) => void, ...values: unknown[]) => void;

const host: { nextTick: NextTick } = process;

/** Schedules a tick that is not counted. */
export const uncountedNextTick: NextTick = host.nextTick;

let users = 0;
let count = 0;

const countedNextTick: NextTick = (...values) => {
  count++;
  uncountedNextTick(...values);
};

/**
 * Counts calls of `process.nextTick`, on which Node's streams run. Node does not expose its tick
 * queue, so this is how the pump detects that an event has more work pending. A function that
 * something else has put in place of `process.nextTick`, such as a fake timer, is left alone.
 */
export const tickCounter = {
  /** Starts counting. Calls can be nested. */
  begin(): void {
    users++;
    install();
  },
  end(): void {
    users--;
    if (users === 0 && host.nextTick === countedNextTick) host.nextTick = uncountedNextTick;
  },
  /** Returns a number that has changed if a tick may have been scheduled. Call it after `begin`. */
  read(): number {
    install(); // Vitest resets `process.nextTick` one tick after it reports progress
    return count;
  },
};

function install(): void {
  if (host.nextTick !== uncountedNextTick) return;
  host.nextTick = countedNextTick;
  count++; // a tick that was not counted may be pending
}

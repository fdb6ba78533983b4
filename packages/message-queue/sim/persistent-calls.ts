import { isTransient } from "../src/queue-error.ts";

/** Repeats a call until the queue responds. */
export async function persistently<T>(call: () => Promise<T>): Promise<T> {
  for (;;) {
    try {
      return await call();
    } catch (error) {
      if (!isTransient(error)) throw error;
    }
  }
}

export function collect<T>(read: () => AsyncIterable<T>): Promise<T[]> {
  return persistently(async () => {
    const items = [];
    for await (const item of read()) items.push(item);
    return items;
  });
}

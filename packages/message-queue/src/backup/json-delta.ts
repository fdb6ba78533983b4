/** The difference between two JSON values. `null` means that they serialize to the same text. */
export type Delta =
  | null
  | { readonly value: unknown }
  | { readonly fields: Readonly<Record<string, Delta>> }
  | { readonly items: readonly Item[] };

/**
 * `[index, count]` copies that many unchanged items of the old list, starting at `index`. `[index,
 * delta]` is the old item at `index` with the delta applied. A new item has index -1.
 */
type Item = [index: number, countOrDelta: number | Delta];
type Fields = Readonly<Record<string, unknown>>;

const MAX_ARGUMENTS = 10_000;

export function deltaOf(before: unknown, after: unknown): Delta {
  if (before === after) return null;
  if (!isObject(before) || !isObject(after)) return { value: after };
  if (Array.isArray(before) && Array.isArray(after)) {
    if (isObject(after[0])) return deltaOfLists(before, after);
    const isSame = before.length === after.length && after.every((each, at) => each === before[at]);
    return isSame ? null : { value: after };
  }
  if (Array.isArray(before) || Array.isArray(after)) return { value: after };
  const fields = Object.keys(after).map(
    (name) => [name, deltaOf(before[name], after[name])] as const,
  );
  const hasSameNames = Object.keys(before).join() === Object.keys(after).join();
  if (hasSameNames && fields.every(([, delta]) => delta === null)) return null;
  return { fields: Object.fromEntries(fields) };
}

function deltaOfLists(before: readonly unknown[], after: readonly unknown[]): Delta {
  const indexes = new Map<unknown, number>();
  for (const [at, item] of before.entries()) indexes.set(identityOf(item) ?? at, at);
  const items: Item[] = [];
  for (const [at, item] of after.entries()) {
    const index = indexes.get(identityOf(item) ?? at) ?? -1;
    const delta = deltaOf(before[index], item);
    const last = items.at(-1);
    // An unchanged item extends the previous run if it directly follows that run in `before`.
    if (!delta && typeof last?.[1] === "number" && last[0] + last[1] === index) last[1]++;
    else items.push([index, delta ?? 1]);
  }
  return items.length === 1 && items[0]![1] === before.length ? null : { items };
}

/**
 * Returns the value that pairs an old item with a new one: a job's offset, which is its first
 * element, a position's key, or a name. A wrong pairing only makes the delta larger.
 */
function identityOf(item: unknown): unknown {
  return isObject(item) ? (item[0] ?? item["key"] ?? item["name"]) : undefined;
}

/** Reverses `deltaOf`. The result shares its unchanged parts with `before`. */
export function applyDelta(before: unknown, delta: Delta): unknown {
  if (!delta) return before;
  if ("value" in delta) return delta.value;
  if ("fields" in delta) {
    const earlier = isObject(before) ? before : {};
    const fields = Object.entries(delta.fields);
    return Object.fromEntries(
      fields.map(([name, each]) => [name, applyDelta(earlier[name], each)]),
    );
  }
  const items = Array.isArray(before) ? before : [];
  const runs = delta.items.map(([index, change]) =>
    typeof change === "number"
      ? items.slice(index, index + change)
      : [applyDelta(items[index], change)],
  );
  // Unlike `flat`, `concat` copies whole runs, but the number of its arguments is limited.
  return runs.length > MAX_ARGUMENTS ? runs.flat() : ([] as unknown[]).concat(...runs);
}

function isObject(value: unknown): value is Fields {
  return typeof value === "object" && value !== null;
}

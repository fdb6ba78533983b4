/** The signals that follow each source. */
const followers = new WeakMap<AbortSignal, Set<WeakRef<AbortSignal>>>();
/** Keeps a controller and its sources alive for as long as its own signal is in use. */
const links = new WeakMap<AbortSignal, readonly [AbortController, ...AbortSignal[]]>();
const unused = new FinalizationRegistry<() => void>((forget) => forget());

/**
 * Aborts `controller` when `source` aborts, for as long as anything uses the controller's signal.
 * `AbortSignal.any` cannot replace this on Node.js 20, where it leaks on a long-lived source and
 * lets the garbage collector drop an `AbortSignal.timeout`.
 */
export function followSignal(source: AbortSignal, controller: AbortController): void {
  const { signal } = controller;
  const references = followers.get(source) ?? listenTo(source);
  const reference = new WeakRef(signal);
  references.add(reference);
  links.set(signal, [...(links.get(signal) ?? [controller]), source]);
  unused.register(signal, remover(references, reference));
}

/** Same as `AbortSignal.any`, by means of `followSignal`. */
export function anySignal(...sources: readonly (AbortSignal | undefined)[]): AbortSignal {
  const controller = new AbortController();
  for (const source of sources) {
    if (source?.aborted) controller.abort(source.reason);
    else if (source) followSignal(source, controller);
  }
  return controller.signal;
}

function listenTo(source: AbortSignal): Set<WeakRef<AbortSignal>> {
  const references = new Set<WeakRef<AbortSignal>>();
  followers.set(source, references);
  const abortAll = (): void => {
    for (const reference of references) {
      const signal = reference.deref();
      if (signal) links.get(signal)?.[0].abort(source.reason);
    }
  };
  source.addEventListener("abort", abortAll, { once: true });
  return references;
}

/** A closure in `followSignal` could retain the signal whose collection it waits for. */
function remover<T>(set: Set<T>, item: T): () => void {
  return () => void set.delete(item);
}

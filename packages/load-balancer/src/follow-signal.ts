/** The attempts' controllers that follow each caller's signal. */
const followers = new WeakMap<AbortSignal, Set<WeakRef<AbortSignal>>>();
/** Keeps a controller and its source alive for as long as its own signal is in use. */
const links = new WeakMap<AbortSignal, readonly [AbortController, AbortSignal]>();
const unused = new FinalizationRegistry<() => void>((forget) => forget());

/**
 * Aborts `controller` when `source` aborts, for as long as anything uses the controller's signal.
 * `AbortSignal.any` cannot replace this, because it cannot add a source to an existing signal.
 */
export function followSignal(source: AbortSignal, controller: AbortController): void {
  const { signal } = controller;
  const references = followers.get(source) ?? listenTo(source);
  const reference = new WeakRef(signal);
  references.add(reference);
  links.set(signal, [controller, source]);
  unused.register(signal, remover(references, reference));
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

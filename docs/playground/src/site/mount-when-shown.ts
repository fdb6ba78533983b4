import type { PlaygroundName } from "./playground-names.ts";
import { RUN_FRAGMENT } from "./run-fragment.ts";

export type { PlaygroundName };

/** Draws a playground into `root`, and runs it until `signal` aborts. */
type Mount = (root: ShadowRoot, signal: AbortSignal, scenarios?: readonly string[]) => void;

const LOADERS: Readonly<Record<PlaygroundName, () => Promise<Mount>>> = {
  raft: () => loadConsensus("raft"),
  paxos: () => loadConsensus("paxos"),
  zab: () => loadConsensus("zab"),
  "consistent-hashing": async () => (await import("../hashing/hashing-playground.ts")).mount,
  "load-balancer": async () => (await import("../balancing/balancing-playground.ts")).mount,
};

async function loadConsensus(algorithm: "raft" | "paxos" | "zab"): Promise<Mount> {
  const { mount } = await import("../consensus/consensus-playground.ts");
  return (root, signal, scenarios) => mount(root, signal, algorithm, scenarios);
}

/**
 * Downloads and starts a playground when `host` scrolls into view. A shadow root keeps its styles
 * apart from the site's.
 *
 * @param scenarios The IDs of the guided scenarios to which a consensus playground is limited.
 * @returns A function that stops the playground.
 */
export function mountWhenShown(
  host: HTMLElement,
  name: PlaygroundName,
  scenarios?: readonly string[],
): () => void {
  const stopping = new AbortController();
  const { signal } = stopping;
  const start = async (): Promise<void> => {
    const mount = await LOADERS[name]();
    if (signal.aborted) return;
    mount(host.attachShadow({ mode: "open" }), signal, scenarios);
    host.classList.add("loaded");
  };
  const observer = new IntersectionObserver((entries) => {
    if (!entries.some(({ isIntersecting }) => isIntersecting)) return;
    observer.disconnect();
    start().catch((error: unknown) => {
      host.textContent = "The playground could not be loaded. Reload the page to try again.";
      reportError(error);
    });
  });
  observer.observe(host);
  if (!scenarios && (name === "raft" || name === "paxos" || name === "zab")) {
    const showLinkedRun = (): void => {
      if (location.hash.startsWith(RUN_FRAGMENT)) host.scrollIntoView();
    };
    showLinkedRun();
    addEventListener("hashchange", showLinkedRun, { signal });
  }
  return () => {
    observer.disconnect();
    stopping.abort();
  };
}

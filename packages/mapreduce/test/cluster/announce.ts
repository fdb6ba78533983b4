import type { FromChild, ToChild } from "./child-node.ts";

/** Reports a step to the parent process, and waits for permission to continue. */
export function announced(step: string): Promise<void> {
  const resumed = new Promise<void>((resolve) => {
    const listen = ({ resume }: ToChild): void => {
      if (resume !== step) return;
      process.off("message", listen);
      resolve();
    };
    process.on("message", listen);
  });
  tellParent({ step });
  return resumed;
}

export function tellParent(message: FromChild): void {
  process.send!(message);
}

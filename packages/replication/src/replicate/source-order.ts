/**
 * The order in which a replica asks the members for their state. A member may offer its state and
 * be unable to commit it, so one whose offer has no effect in time moves to the end.
 */
export class SourceOrder {
  readonly #timeoutMs: number;
  /** Least recently failed first. */
  #failed: readonly string[] = [];
  /** When the current offer counts as failed. Repeating an offer does not extend it. */
  #deadlineMs: number | undefined;

  constructor(timeoutMs: number) {
    this.#timeoutMs = timeoutMs;
  }

  arrange(members: readonly string[]): string[] {
    this.#failed = this.#failed.filter((member) => members.includes(member));
    return [...members.filter((member) => !this.#failed.includes(member)), ...this.#failed];
  }

  /** Records an offer to send the state. Call it at each poll until the state is replaced. */
  offered(member: string, nowMs: number): void {
    this.#deadlineMs ??= nowMs + this.#timeoutMs;
    if (nowMs >= this.#deadlineMs) this.failed(member);
  }

  failed(member: string): void {
    this.#failed = [...this.#failed.filter((other) => other !== member), member];
    this.resetDeadline();
  }

  /** Gives the next offer the full timeout. */
  resetDeadline(): void {
    this.#deadlineMs = undefined;
  }
}

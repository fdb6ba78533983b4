interface Report {
  readonly deferredCallers?: readonly string[];
  readonly stop?: object;
}

const REPAIR_PROTOCOL = "quorate.replicate/repair";
const UNTRUSTED = 0;

/** Follows the responses to one node's search for a trusted state. */
export class SurveyWatch {
  /** By member, since the last response of a trusted or unavailable one. */
  readonly #reports = new Map<string, Report>();

  responded(member: string, protocol: string, response: Uint8Array): void {
    if (protocol !== REPAIR_PROTOCOL) return;
    const report = JSON.parse(Buffer.from(response.subarray(1)).toString()) as Report;
    if (response[0] === UNTRUSTED) this.#reports.set(member, report);
    else this.#reports.clear();
  }

  /** Whether no member is trusted, and a crashed one may have served the deferred calls. */
  needsOperator(members: number): boolean {
    const reports = [...this.#reports.values()];
    return (
      reports.length === members &&
      reports.some(({ deferredCallers }) => deferredCallers?.length) &&
      reports.some(({ stop }) => !stop)
    );
  }
}

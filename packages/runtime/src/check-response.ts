/** The parts of a `fetch` response by which a health check is judged. */
interface CheckResponse {
  readonly ok: boolean;
  readonly status: number;
}

/** Recognizes the `Response` of any implementation of `fetch`. */
export function isResponse(result: unknown): result is CheckResponse {
  const { ok, status } = Object(result) as Partial<CheckResponse>;
  return typeof ok === "boolean" && typeof status === "number";
}

/** Releases the response's connection, and returns why the check has failed, if it has. */
export function consumeStatus(response: CheckResponse): string | undefined {
  const { body } = response as { readonly body?: Partial<ReadableStream> | null };
  // This rejects if the check has read the body itself.
  body?.cancel?.().catch(() => {});
  return response.ok ? undefined : `the health check returned status ${response.status}`;
}

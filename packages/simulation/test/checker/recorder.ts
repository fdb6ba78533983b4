import type { Invocation, Operation } from "../../src/checker/index.ts";

/** Builds an operation. A `returned` of `null` makes it open. */
export function at<Input extends Invocation, Output>(
  client: string,
  call: number,
  returned: number | null,
  input: Input,
  output?: Output,
): Operation<Input, Output> {
  return { client, call, return: returned, input, ...(output !== undefined && { output }) };
}

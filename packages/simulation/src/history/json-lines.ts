import { describeValue, is } from "@quorate/runtime/options/internal";
import { CheckerError, validate } from "../checker/checker-error.ts";
import { OPERATIONS } from "./check-operations.ts";
import type { Invocation, Operation } from "./operation.ts";

/**
 * Formats a history as JSON Lines, one operation per line, in the given order. Each line ends with
 * a newline and has the fields `client`, `op`, `key`, `value`, `output`, `call` and `return`. Other
 * fields of an input are not written.
 *
 * @throws {CheckerError} `invalid-option`, also for NaN or an infinity, which JSON cannot represent.
 */
export function formatHistory(operations: readonly Operation[]): string {
  validate.argument("operations", operations, OPERATIONS);
  const text = operations.map((operation) => `${formatOperation(operation)}\n`).join("");
  const lossy = operations.findIndex(
    ({ input, output }) => hasNonFiniteNumber(input.value) || hasNonFiniteNumber(output),
  );
  if (lossy >= 0) {
    throw new CheckerError(
      "invalid-option",
      `operation ${lossy} contains NaN or an infinity, which JSON would write as null; ` +
        "record such numbers as strings",
    );
  }
  return text;
}

function hasNonFiniteNumber(value: unknown): boolean {
  if (typeof value === "number") return !Number.isFinite(value);
  if (typeof value !== "object" || value === null || "toJSON" in value) return false;
  return Object.values(value).some(hasNonFiniteNumber);
}

function formatOperation({ client, input, output, call, return: returned }: Operation): string {
  const { op, key, value } = input;
  return JSON.stringify({ client, op, key, value, output, call, return: returned });
}

/**
 * Parses the format that `formatHistory` writes. Skips empty lines, ignores unknown fields, and
 * converts numeric client names to strings. Operation names are validated later, by the model.
 *
 * @throws {CheckerError} `malformed-history`, with the line number in the message.
 */
export function parseHistory<Input extends Invocation = Invocation, Output = unknown>(
  text: string,
): Operation<Input, Output>[] {
  validate.argument("text", text, is.string);
  return text.split("\n").flatMap((line, index) => {
    return line.trim() === "" ? [] : [parseOperation(line, index + 1) as Operation<Input, Output>];
  });
}

function parseOperation(line: string, lineNumber: number): Operation {
  const { client, op, key, value, output, call, return: returned } = parseObject(line, lineNumber);
  const check = (isValid: boolean, requirement: string, actual: unknown): void => {
    if (isValid) return;
    const message = `line ${lineNumber}: ${requirement}, not ${describeValue(actual)}`;
    throw new CheckerError("malformed-history", message);
  };
  const isName = typeof client === "string" || typeof client === "number";
  check(isName, "client must be a string or number", client);
  check(typeof op === "string", "op must be a string", op);
  check(typeof key === "string", "key must be a string", key);
  check(typeof call === "number", "call must be a number", call);
  const isTime = returned === null || typeof returned === "number";
  check(isTime, "return must be a number or null", returned);
  return {
    client: String(client),
    input: { op: op as string, key: key as string, ...(value !== undefined && { value }) },
    ...(output !== undefined && { output }),
    call: call as number,
    return: returned as number | null,
  };
}

function parseObject(line: string, lineNumber: number): Readonly<Record<string, unknown>> {
  try {
    const parsed: unknown = JSON.parse(line);
    if (typeof parsed === "object" && parsed !== null) return parsed as Record<string, unknown>;
  } catch (cause) {
    throw new CheckerError("malformed-history", `line ${lineNumber}: invalid JSON`, { cause });
  }
  throw new CheckerError("malformed-history", `line ${lineNumber}: expected a JSON object`);
}

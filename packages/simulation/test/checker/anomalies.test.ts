import { describe, expect, it } from "vitest";
import {
  checkLinearizability,
  type CheckResult,
  counterModel,
  type CounterInput,
  keyValueModel,
  type KeyValueInput,
  type KeyValueOutput,
  mutexModel,
  type MutexInput,
  type MutexOutput,
  type Operation,
  queueModel,
  type QueueInput,
  registerModel,
  type RegisterInput,
  type Scalar,
  setModel,
  type SetInput,
  type SetOutput,
} from "../../src/checker/index.ts";
import { describeOperation } from "../../src/checker/picture/describe-operation.ts";
import { at } from "./recorder.ts";

const key = "x";
const write = (value: Scalar): RegisterInput => ({ op: "write", key, value });
const read: RegisterInput = { op: "read", key };
const compareAndSet = (expected: Scalar, update: Scalar): RegisterInput => {
  return { op: "compareAndSet", key, value: { expected, update } };
};

function register(...operations: Operation<RegisterInput, Scalar>[]): CheckResult {
  return checkLinearizability(operations, registerModel());
}

function describeViolation(result: CheckResult): string[] {
  if (result.kind !== "violation") return [result.kind];
  return result.subHistory.map((each) => `${each.client} ${describeOperation(each)}`);
}

describe("anomalies of a register", () => {
  it("stale read: a read returns a value that was overwritten before it started", () => {
    const result = register(
      at("ada", 0, 10, write(1)),
      at("bob", 12, 18, read, 1),
      at("ada", 20, 30, write(2)),
      at("cyd", 40, 50, write(3)),
      at("bob", 35, 38, read, 2),
      at("bob", 60, 70, read, 1),
      at("ada", 80, 90, write(4)),
    );
    expect(result).toMatchObject({ kind: "violation", partition: "x", operations: 7 });
    // Both writes remain. Without the first, the read would return a value that was never written.
    expect(describeViolation(result)).toEqual(["ada write(1)", "ada write(2)", "bob read → 1"]);
    expect(result).toMatchObject({ unplaced: { client: "bob", call: 60 } });
  });

  it("a read concurrent with a write may return the old or the new value", () => {
    const during: Operation<RegisterInput, Scalar>[] = [
      at("ada", 0, 10, write(1)),
      at("ada", 20, 40, write(2)),
    ];
    expect(register(...during, at("bob", 25, 35, read, 1)).kind).toBe("linearizable");
    expect(register(...during, at("bob", 25, 35, read, 2)).kind).toBe("linearizable");
    expect(register(...during, at("bob", 25, 35, read, null)).kind).toBe("violation");
  });

  it("new then old: during one write, a later read returns the older value", () => {
    const result = register(
      at("ada", 0, 100, write(1)),
      at("bob", 10, 20, read, 1),
      at("bob", 30, 40, read, null),
    );
    expect(describeViolation(result)).toEqual([
      "ada write(1) → ?",
      "bob read → 1",
      "bob read → null",
    ]);
  });

  it("lost update: two compareAndSet calls with the same expected value both succeed", () => {
    const result = register(
      at("ada", 0, 10, write(1)),
      at("ada", 20, 40, compareAndSet(1, 2), true),
      at("bob", 20, 40, compareAndSet(1, 3), true),
    );
    expect(describeViolation(result)).toHaveLength(3);
  });

  it("dirty read: a write with an unknown outcome is observed and then disappears", () => {
    const unknown = at<RegisterInput, Scalar>("ada", 0, null, write(1));
    const seen = at<RegisterInput, Scalar>("bob", 10, 20, read, 1);
    expect(register(unknown, seen).kind).toBe("linearizable");
    const result = register(unknown, seen, at("bob", 30, 40, read, null));
    expect(describeViolation(result)).toEqual([
      "ada write(1) → ?",
      "bob read → 1",
      "bob read → null",
    ]);
  });

  it("a write with an unknown outcome may take effect late or never", () => {
    const unknown = at<RegisterInput, Scalar>("ada", 0, null, write(1));
    const before = at<RegisterInput, Scalar>("bob", 10, 20, read, null);
    expect(register(unknown, before).kind).toBe("linearizable");
    const result = register(unknown, before, at("bob", 30, 40, read, 1));
    expect(result).toMatchObject({ order: new Map([["x", [before, unknown, { call: 30 }]]]) });
  });
});

describe("anomalies of a key-value store", () => {
  const check = (...operations: Operation<KeyValueInput, KeyValueOutput>[]): CheckResult =>
    checkLinearizability(operations, keyValueModel());
  const put = (value: string): KeyValueInput => ({ op: "put", key, value });

  it("resurrected key: a deleted key is read again", () => {
    const result = check(
      at("ada", 0, 10, put("a")),
      at("ada", 20, 30, { op: "delete", key }, true),
      at("bob", 40, 50, { op: "get", key }, "a"),
    );
    expect(describeViolation(result)).toEqual([
      'ada put("a")',
      "ada delete → true",
      'bob get → "a"',
    ]);
  });

  it("duplicate append: a retry is applied twice", () => {
    const result = check(
      at("ada", 0, 10, { op: "append", key, value: "a" }),
      at("bob", 20, 30, { op: "get", key }, "aa"),
    );
    expect(result.kind).toBe("violation");
  });

  it("a violation is attributed to its own key", () => {
    const result = check(
      at("ada", 0, 10, put("a")),
      at("ada", 0, 10, { op: "put", key: "y", value: "b" }),
      at("bob", 20, 30, { op: "get", key: "y" }, "a"),
    );
    expect(result).toMatchObject({ kind: "violation", partition: "y", operations: 2 });
  });
});

describe("anomalies of a mutex", () => {
  const check = (...operations: Operation<MutexInput, MutexOutput>[]): CheckResult =>
    checkLinearizability(operations, mutexModel());
  const acquire: MutexInput = { op: "acquire", key };
  const withToken = (op: "release" | "expire" | "use", value: number): MutexInput => {
    return { op, key, value };
  };

  it("split brain: two clients hold the lock simultaneously", () => {
    const result = check(at("ada", 0, 10, acquire, 1), at("bob", 20, 30, acquire, 2));
    expect(describeViolation(result)).toEqual(["ada acquire → 1", "bob acquire → 2"]);
  });

  it("a lock whose lease may have expired can be acquired again", () => {
    const lease = at<MutexInput, MutexOutput>("lease", 10, null, withToken("expire", 1));
    const result = check(at("ada", 0, 10, acquire, 1), lease, at("bob", 20, 30, acquire, 2));
    expect(result.kind).toBe("linearizable");
  });

  it("a fencing token that does not increase is a violation", () => {
    const result = check(
      at("ada", 0, 10, acquire, 2),
      at("ada", 20, 30, withToken("release", 2), true),
      at("bob", 40, 50, acquire, 2),
    );
    expect(result.kind).toBe("violation");
  });

  it("accepting a late write from the previous holder is a violation", () => {
    const history = [
      at<MutexInput, MutexOutput>("ada", 0, 10, acquire, 1),
      at<MutexInput, MutexOutput>("lease", 10, null, withToken("expire", 1)),
      at<MutexInput, MutexOutput>("bob", 20, 30, acquire, 2),
      at<MutexInput, MutexOutput>("bob", 40, 50, withToken("use", 2), true),
    ];
    const late = withToken("use", 1);
    expect(check(...history, at("ada", 60, 70, late, false)).kind).toBe("linearizable");
    expect(describeViolation(check(...history, at("ada", 60, 70, late, true)))).toContain(
      "ada use(1) → true",
    );
  });

  it("rejecting an acquire is a violation if no client can hold the lock", () => {
    expect(check(at("ada", 0, 10, acquire, null)).kind).toBe("violation");
    const unknown = at<MutexInput, MutexOutput>("bob", 0, null, acquire);
    expect(check(unknown, at("ada", 0, 10, acquire, null)).kind).toBe("linearizable");
  });

  it("minimizing does not turn a rejected acquire into one that took the lock", () => {
    const result = check(
      at("ada", 0, 0, withToken("release", 1), false),
      at("ada", 10, 10, withToken("use", 1), true),
      at("ada", 20, null, acquire),
      at("cyd", 50, 70, acquire, 3),
      at("bob", 40, 40, acquire, null),
      at("bob", 50, 50, acquire, null),
      at("dan", 60, 60, withToken("release", 3), false),
    );
    expect(describeViolation(result)).toContain("bob acquire → null");
  });
});

describe("anomalies of queues, sets and counters", () => {
  const enqueue = (value: string): QueueInput => ({ op: "enqueue", key, value });
  const dequeue: QueueInput = { op: "dequeue", key };

  it("duplicate dequeue: two clients receive one message, and earlier ones are omitted", () => {
    const result = checkLinearizability<string, QueueInput, Scalar>(
      [
        at("ada", 0, 10, enqueue("a")),
        at("ada", 20, 30, enqueue("b")),
        at("bob", 40, 50, dequeue, "a"),
        at("bob", 60, 80, dequeue, "b"),
        at("cyd", 60, 80, dequeue, "b"),
      ],
      queueModel(),
    );
    expect(describeViolation(result)).toEqual([
      'ada enqueue("b")',
      'bob dequeue → "b"',
      'cyd dequeue → "b"',
    ]);
  });

  it("lost message: the queue is empty before every message was dequeued", () => {
    const result = checkLinearizability<string, QueueInput, Scalar>(
      [at("ada", 0, 10, enqueue("a")), at("bob", 20, 30, dequeue, null)],
      queueModel(),
    );
    expect(result.kind).toBe("violation");
  });

  it("reordered messages: a later message is dequeued first", () => {
    const result = checkLinearizability<string, QueueInput, Scalar>(
      [
        at("ada", 0, 10, enqueue("a")),
        at("ada", 20, 30, enqueue("b")),
        at("bob", 40, 50, dequeue, "b"),
      ],
      queueModel(),
    );
    expect(describeViolation(result)).toEqual([
      'ada enqueue("a")',
      'ada enqueue("b")',
      'bob dequeue → "b"',
    ]);
  });

  it("lost element: a read misses an element that was added", () => {
    const add = (value: number): SetInput => ({ op: "add", key, value });
    const result = checkLinearizability<ReadonlySet<Scalar>, SetInput, SetOutput>(
      [
        at("ada", 0, 10, add(1)),
        at("bob", 0, 10, add(2), true),
        at("cyd", 20, 30, { op: "read", key }, [1]),
      ],
      setModel(),
    );
    expect(result.kind).toBe("violation");
  });

  it("lost update: the counter reflects only one of two adds", () => {
    const add: CounterInput = { op: "add", key, value: 1 };
    const history = (total: number): Operation<CounterInput, number>[] => [
      at("ada", 0, 10, add),
      at("bob", 5, 15, add),
      at("cyd", 20, 30, { op: "read", key }, total),
    ];
    expect(checkLinearizability(history(2), counterModel()).kind).toBe("linearizable");
    expect(checkLinearizability(history(1), counterModel()).kind).toBe("violation");
  });
});

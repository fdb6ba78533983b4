import { type Node, parseSync, type Span, Visitor } from "oxc-parser";

/** A mechanical change of a source file: `text` replaces the span. */
export interface Mutation extends Span {
  readonly kind: "dropped guard" | "changed comparison" | "dropped write" | "swapped writes";
  readonly text: string;
}

/** Each comparison is moved by one, or loses one direction. */
const COMPARISONS: Readonly<Record<string, readonly string[]>> = {
  "<": ["<="],
  "<=": ["<"],
  ">": [">="],
  ">=": [">"],
  "===": [">=", "<="],
  "!==": [">", "<"],
};
const EXITS = new Set(["ReturnStatement", "ThrowStatement", "ContinueStatement", "BreakStatement"]);
const WRITES = new Set([
  "AssignmentExpression",
  "AwaitExpression",
  "CallExpression",
  "ChainExpression",
  "UpdateExpression",
]);

/**
 * Lists the mutations of a TypeScript module. Constructors are left out, because they mostly fail
 * at once, and so are assertions, which correct code does not need.
 */
export function mutationsOf(source: string): Mutation[] {
  const mutations: Mutation[] = [];
  const excluded: Span[] = [];
  const textOf = ({ start, end }: Span): string => source.slice(start, end);
  const add = (kind: Mutation["kind"], { start, end }: Span, text: string): void => {
    const isExcluded = excluded.some((span) => span.start < end && start < span.end);
    if (!isExcluded) mutations.push({ kind, start, end, text });
  };
  new Visitor({
    MethodDefinition: (node) => {
      if (node.kind === "constructor") excluded.push(node);
    },
    ExpressionStatement: (node) => {
      if (textOf(node).startsWith("invariant(")) excluded.push(node);
      if (isWrite(node)) add("dropped write", node, ";");
    },
    IfStatement: ({ test, consequent }) => add("dropped guard", test, String(!exits(consequent))),
    LogicalExpression: (node) => {
      if (node.operator === "??") return;
      for (const kept of [node.left, node.right]) add("dropped guard", node, textOf(kept));
    },
    BinaryExpression: (node) => {
      const [left, right] = [textOf(node.left), textOf(node.right)];
      if (/^("|(undefined|null|true|false)$)/.test(right)) return; // These have no order.
      for (const operator of COMPARISONS[node.operator] ?? []) {
        add("changed comparison", node, `${left} ${operator} ${right}`);
      }
    },
    "BlockStatement:exit": ({ body }) => {
      for (const [at, second] of body.entries()) {
        const first = body[at - 1];
        if (!first || !isWrite(first) || !isWrite(second)) continue;
        // The order of two plain assignments almost never matters.
        if (![first, second].every((each) => textOf(each).includes("("))) continue;
        const both = { start: first.start, end: second.end };
        add("swapped writes", both, `${textOf(second)} ${textOf(first)}`);
      }
    },
  }).visit(parseSync("module.ts", source).program);
  return mutations;
}

function exits(node: Node | undefined): boolean {
  return node?.type === "BlockStatement" ? exits(node.body.at(-1)) : EXITS.has(node?.type ?? "");
}

/** Whether a statement only assigns or calls, possibly under a condition or in a loop. */
function isWrite(node: Node): boolean {
  if (node.type === "IfStatement") return isWrite(node.consequent);
  if (node.type === "ForOfStatement") return isWrite(node.body);
  if (node.type === "BlockStatement") return !exits(node) && node.body.some(isWrite);
  return node.type === "ExpressionStatement" && WRITES.has(node.expression.type);
}

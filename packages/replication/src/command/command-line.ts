/** Parses the command line, and prints its help. Libraries depend on this package, so it uses none. */
import { parseArgs } from "node:util";
import { is } from "@quorate/runtime/options/internal";
import { ReplicationError, validate } from "../replication-error.ts";
import { type Command, type FlagName, FLAGS, type Flags } from "./command.ts";

/** By name, such as `status` or `members remove`. */
type Commands = Readonly<Record<string, Command>>;

interface CommandLine {
  /** The name of the command, or of a group of commands. Empty for all commands. */
  readonly words: string;
  readonly command: Command | undefined;
  readonly args: readonly string[];
  readonly flags: Flags;
}

const PROGRAM = "quorate-replicate";
const GLOBAL_FLAGS: readonly FlagName[] = [
  "nodes",
  "cluster-name",
  "ca",
  "cert",
  "key",
  "timeout-ms",
  "json",
  "version",
  "help",
];
const EXIT_CODES = `Exit codes:
  0  success
  1  the cluster has a problem, or the key or the timer does not exist
  2  invalid, rejected or not confirmed
  3  no connection or no majority; nothing was changed
  4  the change may or may not take effect
  5  the certificate is not an operator's, or the cluster name is wrong`;

export function parseCommandLine(
  given: readonly string[],
  commands: Commands,
  env: Readonly<Record<string, string | undefined>>,
): CommandLine {
  const options = Object.entries(FLAGS).map(([name, flag]) => {
    const preset = "env" in flag && env[flag.env];
    const type = "value" in flag ? "string" : "boolean";
    return [
      name,
      { type, ...(preset && { default: preset }), ...(name === "help" && { short: "h" }) },
    ] as const;
  });
  const { values, positionals } = parseArgs({
    args: [...given],
    options: Object.fromEntries(options),
    allowPositionals: true,
  });
  const flags = values as Flags;
  const isGroup = Object.keys(commands).some((name) => name.startsWith(`${positionals[0]} `));
  const words = positionals.slice(0, isGroup ? 2 : 1).join(" ");
  const args = positionals.slice(isGroup ? 2 : 1);
  const command = Object.hasOwn(commands, words) ? commands[words] : undefined;
  if (flags.help || flags.version) return { words, command, args, flags };
  if (!command) {
    const problem = words ? `unknown command "${words}"` : "a command is missing";
    throw usageError(`${problem}; the commands are ${Object.keys(commands).join(", ")}`, "");
  }
  const accepted: readonly string[] = [...GLOBAL_FLAGS, ...(command.flags ?? [])];
  const foreign = Object.keys(flags).find((name) => !accepted.includes(name));
  if (foreign) throw usageError(`${words} has no flag --${foreign}`, words);
  const expected = command.args?.split(" ") ?? [];
  if (args.length > expected.length || expected[args.length]?.startsWith("<"))
    throw usageError(`${words} takes ${command.args ?? "no arguments"}`, words);
  return { words, command, args, flags };
}

export function usageError(problem: string, words: string): ReplicationError {
  return new ReplicationError(
    "invalid-option",
    `${problem}. See \`${`${PROGRAM} ${words}`.trim()} --help\``,
  );
}

export function integerFlag(
  flags: Flags,
  name: "limit" | "timeout-ms",
  preset: number,
  max: number,
): number {
  const text = flags[name] ?? String(preset);
  validate.argument(
    `--${name}`,
    /^\d+$/.test(text) ? Number(text) : text,
    is.integer({ min: 1, max }),
  );
  return Number(text);
}

export function helpFor(words: string, commands: Commands): string {
  const command = Object.hasOwn(commands, words) ? commands[words] : undefined;
  const flags = [...(command?.flags ?? []), ...GLOBAL_FLAGS].map((name): [string, string] => {
    const flag = FLAGS[name];
    return [
      `--${name}${"value" in flag ? ` <${flag.value}>` : ""}`,
      flag.help + ("env" in flag ? ` (env: ${flag.env})` : ""),
    ];
  });
  const prefix = words && `${words} `;
  const inner = Object.entries(commands)
    .filter(([name]) => name.startsWith(prefix))
    .map(([name, { args = "", help }]): [string, string] => [
      `${name.slice(prefix.length)} ${args}`,
      help,
    ]);
  const sections = [
    `Usage: ${PROGRAM} ${prefix}[options] ${command ? (command.args ?? "") : "<command>"}`.trimEnd(),
    command?.help ?? "Operate a cluster of replicate(), on Raft or on Paxos.",
    ...(inner.length > 0 ? [`Commands:\n${columns(inner)}`] : []),
    `Options:\n${columns(flags)}`,
    EXIT_CODES,
  ];
  return `${sections.join("\n\n")}\n`;
}

function columns(rows: readonly (readonly [string, string])[]): string {
  const width = Math.max(...rows.map(([name]) => name.length));
  return rows.map(([name, help]) => `  ${name.padEnd(width)}  ${help}`).join("\n");
}

import { describeKind, describeValue } from "./describe-value.ts";
import { isOptionsObject, type OptionRules, type Rule } from "./rules.ts";

type Rules = Readonly<Record<string, Rule>>;

/** Validates options and arguments. Each package creates one, with its own error class and code. */
export class Validator {
  readonly #createError: (message: string) => Error;

  constructor(createError: (message: string) => Error) {
    this.#createError = createError;
  }

  /**
   * Throws unless `rule` accepts `value`. Unlike an option, an argument may not be `undefined`, so
   * apply its default first. A valid scalar costs one call of `rule.accepts` and no allocation.
   */
  argument(name: string, value: unknown, rule: Rule): void {
    if (!rule.accepts(value)) throw this.#mismatch(name, value, rule);
    if (rule.items || rule.fields) this.#checkContents(name, name, value, rule);
  }

  /**
   * Validates an options object; `undefined` counts as an empty one. An unknown key throws, unless
   * its value is `undefined`.
   *
   * @param owner The function or class that takes the options, for messages.
   * @returns A shallow copy without `undefined` values, so it can be spread over the defaults.
   */
  options<Options extends object>(
    owner: string,
    options: Options | undefined,
    rules: NoInfer<OptionRules<Options>>,
  ): Options {
    const given: unknown = options === undefined ? {} : options;
    if (isOptionsObject(given)) return this.#checkFields(owner, "", given, rules) as Options;
    const actual = hasSecret({ fields: rules }) ? describeKind(given) : describeValue(given);
    throw this.#createError(`${owner} takes an options object, not ${actual}; ${listOf(rules)}`);
  }

  /**
   * Validates both arguments of `owner(options, dependencies)`, each like `options`. The error for
   * a key in the wrong argument names the right one.
   */
  withDependencies<Options extends object, Dependencies extends object>(
    owner: string,
    options: Options | undefined,
    rules: NoInfer<OptionRules<Options>>,
    dependencies: Dependencies | undefined,
    dependencyRules: NoInfer<OptionRules<Dependencies>>,
  ): [options: Options, dependencies: Dependencies] {
    const dependency = misplacedKey(options, rules, dependencyRules);
    if (dependency !== undefined) {
      throw this.#createError(`${dependency} is not an option; pass it in the second argument`);
    }
    const option = misplacedKey(dependencies, dependencyRules, rules);
    if (option !== undefined) {
      throw this.#createError(`${option} is an option; pass it in the first argument`);
    }
    return [
      this.options(owner, options, rules),
      this.options(owner, dependencies, dependencyRules),
    ];
  }

  /**
   * Throws if `extra`, the argument after the last one of `owner`, is an options object. Other
   * values pass, because `map` and `forEach` add an index.
   *
   * @param advice Where such options belong.
   */
  noOptions(owner: string, extra: unknown, advice: string): void {
    if (!isOptionsObject(extra) || Object.values(extra).every((value) => value === undefined))
      return;
    throw this.#createError(`${owner} takes no options; ${advice}`);
  }

  #checkFields(
    owner: string,
    prefix: string,
    options: Record<string, unknown>,
    rules: Rules,
  ): Record<string, unknown> {
    // Unknown keys come first, because a misspelled key also explains a missing option.
    for (const key of Object.keys(options)) {
      if (Object.hasOwn(rules, key) || options[key] === undefined) continue;
      const unknown = describeValue(prefix + key);
      throw this.#createError(`${owner} received the unknown option ${unknown}; ${listOf(rules)}`);
    }
    const checked: Record<string, unknown> = {};
    for (const name of Object.keys(rules)) {
      const rule = rules[name]!;
      const value = options[name];
      if (value === undefined) {
        if (rule.required) throw this.#mismatch(prefix + name, value, rule);
        continue;
      }
      this.#check(owner, prefix + name, value, rule);
      checked[name] = value;
    }
    return checked;
  }

  #check(owner: string, name: string, value: unknown, rule: Rule): void {
    if (!rule.accepts(value)) throw this.#mismatch(name, value, rule);
    this.#checkContents(owner, name, value, rule);
  }

  #checkContents(owner: string, name: string, value: unknown, rule: Rule): void {
    if (rule.items) {
      const items = rule.secret ? asSecret(rule.items) : rule.items;
      for (const [index, item] of (value as unknown[]).entries()) {
        this.#check(owner, `${name}[${index}]`, item, items);
      }
    }
    if (rule.fields) {
      const fields = rule.secret ? allSecret(rule.fields) : rule.fields;
      this.#checkFields(owner, `${name}.`, value as Record<string, unknown>, fields);
    }
  }

  #mismatch(name: string, value: unknown, rule: Rule): Error {
    const actual = hasSecret(rule) ? describeKind(value) : describeValue(value);
    return this.#createError(`${name} must be ${rule.expected}, not ${actual}`);
  }
}

function listOf(rules: Rules): string {
  const names = Object.keys(rules).toSorted();
  return names.length === 0 ? "it has no options" : `valid options: ${names.join(", ")}`;
}

/** A key of `argument` that belongs to the call's other argument. */
function misplacedKey(argument: unknown, own: Rules, other: Rules): string | undefined {
  if (!isOptionsObject(argument)) return undefined;
  return Object.keys(argument).find(
    (key) => argument[key] !== undefined && !Object.hasOwn(own, key) && Object.hasOwn(other, key),
  );
}

function asSecret(rule: Rule): Rule {
  return { ...rule, secret: true };
}

function allSecret(rules: Rules): Rules {
  return Object.fromEntries(Object.entries(rules).map(([name, rule]) => [name, asSecret(rule)]));
}

/** A value given in place of a container of secrets may itself be the secret. */
function hasSecret({ secret, items, fields = {} }: Partial<Rule>): boolean {
  if (secret || (items && hasSecret(items))) return true;
  return Object.values(fields).some(hasSecret);
}

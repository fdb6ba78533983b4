import { is, type Rule, secret } from "@quorate/runtime/options/internal";

/** Marked as secret because a connection string is often passed by mistake. */
export const POOL: Rule = secret(is.object("a pg.Pool", ["connect"]));

export const TABLE_NAME: Rule = {
  expected: "a table name that needs no quotes",
  accepts: (value) => typeof value === "string" && /^[a-z_][a-z0-9_.]*$/i.test(value),
};

export const SLOT_NAME: Rule = {
  expected: "1 to 63 lowercase letters, digits and underscores",
  accepts: (value) => typeof value === "string" && /^[a-z0-9_]{1,63}$/.test(value),
};

export const TIMEOUT: Rule = is.integer({ min: 1, max: 2 ** 31 - 1 });

import { inspect } from "node:util";
import { describe, expect, it } from "vitest";
import { brandError } from "../src/error-brand.ts";
import { QuorateError } from "../src/errors.ts";

function definePackage(base) {
  class Parent extends base.QuorateError {
    static {
      base.brandError(this, "TestParent");
    }
  }
  class Child extends Parent {
    static {
      base.brandError(this, "TestChild");
    }
  }
  class Sibling extends Parent {
    static {
      base.brandError(this, "TestSibling");
    }
  }
  return { Base: base.QuorateError, Parent, Child, Sibling };
}

const ours = definePackage({ QuorateError, brandError });
// The query string makes the loader evaluate the module a second time.
const theirs = definePackage({
  ...(await import("../src/errors.ts?copy")),
  ...(await import("../src/error-brand.ts?copy")),
});

class StoreError extends QuorateError<"full" | "closed"> {
  static {
    brandError(this, "TestStoreError");
  }

  override readonly name = "StoreError";
}

describe("QuorateError", () => {
  it("recognizes an error from another copy as its class and each ancestor, and no other", () => {
    expect(theirs.Base).not.toBe(ours.Base);
    const matches = (error) => Object.keys(ours).filter((name) => error instanceof ours[name]);
    expect(matches(new theirs.Child("x"))).toEqual(["Base", "Parent", "Child"]);
    expect(matches(new theirs.Parent("x"))).toEqual(["Base", "Parent"]);
    expect(matches(new theirs.Base("x"))).toEqual(["Base"]);
  });

  it("matches a user's subclass only with its own instances, whatever it is named", () => {
    class Parent extends ours.Parent {}
    class Derived extends Parent {}
    expect(new ours.Parent("x")).not.toBeInstanceOf(Parent);
    expect(new theirs.Parent("x")).not.toBeInstanceOf(Parent);
    expect(new Derived("x")).toBeInstanceOf(Parent);
    expect(new Derived("x")).toBeInstanceOf(theirs.Parent);
  });

  it("does not match other values, including lookalikes", () => {
    const lookalike = Object.assign(new Error("x"), new StoreError("full"));
    for (const value of [undefined, null, "x", 1, Object.create(null), lookalike, StoreError]) {
      expect(value instanceof QuorateError).toBe(false);
    }
  });

  it("prints, serializes and compares like a plain subclass of Error", () => {
    const error = new StoreError("full", "no space", { cause: 7 });
    expect(Reflect.ownKeys(error)).toEqual(["stack", "message", "cause", "name", "code"]);
    expect(JSON.stringify(error)).toBe('{"name":"StoreError","code":"full"}');
    expect(inspect(error)).toMatch(/^StoreError: no space\n[^]*\{\n  code: 'full',\n  \[cause]: 7/);
    expect(error).toEqual(new StoreError("full", "no space", { cause: 7 }));
    expect(error).not.toEqual(new StoreError("closed", "no space", { cause: 7 }));
  });
});

/** Caches `hasMethods`. State uses few distinct prototypes. */
const known = new WeakMap<object, boolean>();

/** Whether the prototype chain has methods or accessors that decoding would not restore. */
export function hasMethods(prototype: object): boolean {
  let has = known.get(prototype);
  if (has === undefined) {
    const parent: object | null = Object.getPrototypeOf(prototype);
    const own = Reflect.ownKeys(prototype).some((name) => name !== "constructor");
    // A prototype without a parent is the `Object.prototype` of some realm.
    has = parent !== null && !isBuiltIn(prototype) && (own || hasMethods(parent));
    known.set(prototype, has);
  }
  return has;
}

/** Whether decoding restores this type: JavaScript's built-in types and `Buffer`. */
function isBuiltIn({ constructor }: object): boolean {
  return constructor === Buffer || BUILT_IN.test(Function.prototype.toString.call(constructor));
}

const BUILT_IN =
  /^function (\w*Array|ArrayBuffer|DataView|Map|Set|Date|RegExp|\w*Error|Number|String|Boolean|BigInt)\(\) \{\s*\[native code\]/;

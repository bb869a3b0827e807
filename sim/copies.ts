/**
 * Lets two copies of Seedbed's libraries recognize each other's errors and objects. A program has two copies if it is bundled, or if it
 * uses the package `seedbed-core` while the package `seedbed` tests it.
 */

/**
 * Makes `instanceof` accept the instances of the class that every other copy registers under the same name. A subclass
 * keeps the usual test, unless it is registered too. Call this in a `static` block of the class.
 */
export function recognizeCopies(type: { readonly prototype: object }, name: string): void {
  const brand = Symbol.for(`seedbed.class.${name}`);
  Object.defineProperty(type.prototype, brand, { value: true });
  Object.defineProperty(type, Symbol.hasInstance, {
    value(this: object, value: unknown): boolean {
      if (this !== type) return Function.prototype[Symbol.hasInstance].call(this, value);
      return typeof value === "object" && value !== null && brand in value;
    },
  });
}

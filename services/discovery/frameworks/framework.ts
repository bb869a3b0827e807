/** What the probe needs of a web framework: the routes that a running application has registered with it. */

/** An object of a guest's package. */
// biome-ignore lint/suspicious/noExplicitAny: its shape depends on the package and its version.
export type Foreign = any;

export type DeclaredRoute = {
  /** In capitals; "ALL" for any method. */
  readonly method: string;
  /** With all prefixes, in the framework's syntax, such as "/api/todos/:id". */
  readonly path: string;
  /** Its middleware and its handler. */
  readonly handlers: readonly unknown[];
  /** The JSON schema of its body. */
  readonly schema?: Foreign;
};

/** One for each boot. */
export type Framework = {
  /** Called for each module, before the application can use it. */
  readonly onModule: (file: string, exports: Foreign) => void;
  readonly routes: () => DeclaredRoute[];
};

/** Reports each call of a method that returns. Does nothing if this version of the package lacks the method. */
export function afterCall(owner: Foreign, name: string, listener: (self: Foreign, args: Foreign[]) => void): void {
  const method = owner?.[name];
  if (typeof method !== "function") return;
  owner[name] = function (this: unknown, ...args: unknown[]): unknown {
    const result = Reflect.apply(method, this, args);
    listener(this, args);
    return result;
  };
}

/** The texts among one path or a list of paths. No request can be derived from a regular expression. */
export function pathsIn(given: unknown): string[] {
  return [given].flat(Number.POSITIVE_INFINITY).filter((path) => typeof path === "string");
}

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
  /** It was added with `use`, and gets every request below its path. */
  readonly isMounted?: boolean;
  /** Its handler can pass a request on, so it may be middleware. */
  readonly takesNext?: boolean;
  /** The JSON schema of its body. */
  readonly schema?: Foreign;
  /** Its router, and those that contain that. A port that leads to one of them serves the route. */
  readonly routers?: readonly Foreign[];
};

/** One for each boot. Its maker takes `onRequest`, which is called when a router gets a request. */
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

/** Of one path or a list of paths. A regular expression becomes a wildcard after its literal segments. */
export function pathsIn(given: unknown): string[] {
  return [given].flat(Number.POSITIVE_INFINITY).flatMap((path: Foreign) => {
    if (typeof path?.source !== "string") return typeof path === "string" ? [path] : [];
    return [`${/^\^?((?:\/[\w-]+(?=[/$]|$))*)/.exec(path.source.replaceAll("\\/", "/"))![1]}/*`];
  });
}

/** `position` is that of `next` among the parameters, from 1. A wrapper may take them all as a list. */
export function takesNext(handler: Foreign, position: number): boolean {
  return handler?.length >= position || (handler?.length === 0 && /\.\.\.|\barguments\b/.test(String(handler)));
}

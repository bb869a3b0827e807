/**
 * The interface through which the probe lists the routes that a running application has registered with its web
 * framework.
 */

/** An untyped value that comes from the application under test or from one of its packages. */
// biome-ignore lint/suspicious/noExplicitAny: its shape depends on the package and its version.
export type Foreign = any;

export type DeclaredRoute = {
  /** The HTTP method in upper case, or "ALL" for any method. */
  readonly method: string;
  /** The full path, including mount prefixes, in the framework's syntax, such as "/api/todos/:id". */
  readonly path: string;
  /** The route's middleware functions, followed by its handler. */
  readonly handlers: readonly unknown[];
  /** True if the handler was added with `use`, and so receives every request below its path. */
  readonly isMounted?: boolean;
  /** True if the handler takes a `next` parameter, so it may be middleware. */
  readonly takesNext?: boolean;
  /** The JSON schema of the request body, if the framework has one. */
  readonly schema?: Foreign;
  /** The route's router and the routers that contain it. A port serves the route if its requests reach one of these. */
  readonly routers?: readonly Foreign[];
};

/**
 * Watches one web framework during one boot of a program. Its factory may take an `onRequest` callback, which is called
 * when a router receives a request.
 */
export type Framework = {
  /** Called for each loaded module, before the application can use it. */
  readonly onModule: (file: string, exports: Foreign) => void;
  readonly routes: () => DeclaredRoute[];
};

/**
 * Patches `owner[name]` so that `listener` runs after each call that returns normally. Does nothing if the method does
 * not exist, as in another version of the package.
 */
export function afterCall(owner: Foreign, name: string, listener: (self: Foreign, args: Foreign[]) => void): void {
  const method = owner?.[name];
  if (typeof method !== "function") return;
  owner[name] = function (this: unknown, ...args: unknown[]): unknown {
    const result = Reflect.apply(method, this, args);
    listener(this, args);
    return result;
  };
}

/**
 * Converts a route's path argument (a string, a regular expression or a list of them) to strings. A regular expression
 * becomes its leading literal segments followed by "/*".
 */
export function pathsIn(given: unknown): string[] {
  return [given].flat(Number.POSITIVE_INFINITY).flatMap((path: Foreign) => {
    if (typeof path?.source !== "string") return typeof path === "string" ? [path] : [];
    return [`${/^\^?((?:\/[\w-]+(?=[/$]|$))*)/.exec(path.source.replaceAll("\\/", "/"))![1]}/*`];
  });
}

/**
 * Returns true if a handler may take `next` as its parameter number `position`, counted from 1. That includes a wrapper
 * with only rest parameters or `arguments`.
 */
export function takesNext(handler: Foreign, position: number): boolean {
  return handler?.length >= position || (handler?.length === 0 && /\.\.\.|\barguments\b/.test(String(handler)));
}

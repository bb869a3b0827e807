/** Links and evaluates the ES modules of one boot, which transform.ts has turned into `System.register` calls. */
import type { Internal } from "../internals.ts";

/** Matches the ReferenceError of an ES module that uses a CommonJS variable. As in Node, a hint is appended to it. */
const COMMONJS_GLOBAL = /^(require|module|exports|__dirname|__filename) is not defined$/;

export type Setter = (namespace: Internal) => void;
type Declared = { readonly setters: readonly (Setter | null)[]; readonly execute: () => Promise<void> | undefined };

/** The arguments that a transformed module passes to `System.register`. */
export type Registration = readonly [
  specifiers: readonly string[],
  declare: (publish: (name: string | Internal, value?: unknown) => unknown, context: object) => Declared,
];

/** The loader's functions that an ES module uses to resolve and link its imports. */
export type EsHooks = {
  /**
   * Resolves an import. Returns an ES module without evaluating it, or evaluates any other module and returns its
   * namespace.
   */
  dependency(specifier: string): EsModule | Internal;
  /** Returns the imported module if it is an ES module, and null otherwise. Evaluates nothing. */
  peek(specifier: string): EsModule | null;
  meta(): object;
  onEvaluated(): void;
  /**
   * Calls `setter` again whenever the imported CommonJS module reassigns an export, so that the imported bindings stay
   * live.
   */
  follow(specifier: string, namespace: Internal, setter: Setter): void;
  /** True if importing a name that another ES module does not export is an error, as in Node. */
  readonly checksNames: boolean;
  /** The CommonJS `module` object, if the source is compiled code that also uses `exports` or `module.exports`. */
  readonly commonJs: { readonly exports: Internal } | undefined;
};

/** The prototype of all module namespaces. It holds their toStringTag, which would be slow to define on each one. */
const NAMESPACE: object = Object.create(null, { [Symbol.toStringTag]: { value: "Module" } });

/**
 * One ES module of a boot. Its transformed code gets this object as `_context`, and uses `meta`, `import` and
 * `declares`.
 */
export class EsModule {
  /**
   * The module's exports. It is the object literal that the module's code declared, because V8 keeps literals in fast
   * mode.
   */
  readonly namespace: Internal;
  readonly #specifiers: readonly string[];
  readonly #hooks: EsHooks;
  readonly #declared: Declared;
  /**
   * The setters of the importing modules. Each copies this module's exports into variables, and is called again after a
   * change.
   */
  readonly #importers: Setter[] = [];
  #ownNames: Set<string> | undefined;
  #meta: object | undefined;
  #state: "new" | "entered" | "left" = "new";
  #isInCycle = false;
  #pending: Promise<void> | undefined;
  #failure: { readonly error: unknown } | null = null;

  /**
   * `isCompiled` is true if the module must behave like the CommonJS that a compiler such as `tsc` would emit for it.
   */
  constructor([specifiers, declare]: Registration, hooks: EsHooks, isCompiled: boolean) {
    this.#specifiers = specifiers;
    this.#hooks = hooks;
    let namespace: Internal | undefined;
    this.#declared = declare((name, value) => {
      if (namespace !== undefined) this.#publish(namespace, name, value);
      else namespace = typeof name === "string" ? { [name]: value } : name;
      return value;
    }, this);
    namespace = hooks.commonJs === undefined ? (namespace ?? {}) : Object.assign(hooks.commonJs.exports, namespace);
    this.namespace = isCompiled ? markAsCompiled(namespace) : Object.setPrototypeOf(namespace, NAMESPACE);
  }

  /** The object that the module assigned to `module.exports`, if any. Importers get it instead of the namespace. */
  get replacement(): Internal | undefined {
    const exports = this.#hooks.commonJs?.exports;
    return exports === this.namespace ? undefined : exports;
  }

  get meta(): object {
    this.#meta ??= this.#hooks.meta();
    return this.#meta;
  }

  import(specifier: unknown): Promise<Internal> {
    return importWith(this.#hooks, specifier);
  }

  /**
   * True if the module exports this name directly, and not through `export *`. The first call precedes every `export
   * *`.
   */
  declares(name: string): boolean {
    this.#ownNames ??= new Set(Object.keys(this.namespace));
    return this.#ownNames.has(name);
  }

  /**
   * Evaluates the module's dependencies and then the module, once. Returns a promise if a top-level `await` is pending.
   * `path` holds the chain of importing modules, to detect cycles.
   */
  evaluate(path: EsModule[] = []): Promise<void> | undefined {
    if (this.#failure !== null) throw this.#failure.error;
    if (this.#state === "entered") for (const each of path.slice(path.indexOf(this))) each.#linkEarly();
    if (this.#state !== "new") return this.#pending;
    this.#state = "entered";
    path.push(this);
    try {
      const waits: Promise<void>[] = [];
      for (let i = 0; i < this.#specifiers.length; i++) {
        const pending = this.#evaluateDependency(i, path);
        if (pending !== undefined) waits.push(pending);
      }
      const running = waits.length === 0 ? this.#execute() : Promise.all(waits).then(() => this.#execute());
      this.#pending = running?.then(() => {
        this.#pending = undefined;
      });
      return this.#pending;
    } catch (error) {
      if (error instanceof ReferenceError && COMMONJS_GLOBAL.test(error.message))
        error.message += " in ES module scope. Use `import`, `createRequire` or `import.meta.dirname` instead.";
      this.#failure = { error };
      throw error;
    } finally {
      this.#state = "left";
      path.pop();
    }
  }

  /**
   * Evaluates a dependency and then links it. Linking first would call the setter once for each of the dependency's
   * exports.
   */
  #evaluateDependency(index: number, path: EsModule[]): Promise<void> | undefined {
    const dependency = this.#hooks.dependency(this.#specifiers[index]!);
    const pending = dependency instanceof EsModule ? dependency.evaluate(path) : undefined;
    // Check the imported names only if the dependency has finished running, because it may still add exports.
    if (this.#hooks.checksNames && dependency instanceof EsModule && pending === undefined && !dependency.#isInCycle)
      this.#checkNames(index, importedFrom(dependency));
    this.#link(index, dependency);
    return pending;
  }

  /**
   * Throws Node's SyntaxError if import number `index` names an export that `namespace` lacks. The imported names are
   * found in the source of the import's setter function, as properties of its parameter.
   */
  #checkNames(index: number, namespace: Internal): void {
    const [, parameter, body = ""] = /\(([\w$]+)\)(.*)/s.exec(String(this.#declared.setters[index])) ?? [];
    for (const [, object, name] of body.matchAll(/([\w$]+)\.([\p{ID_Continue}$]+)/gu))
      if (object === parameter && !(name! in namespace))
        throw new SyntaxError(
          `The requested module '${this.#specifiers[index]}' does not provide an export named '${name}'`,
        );
  }

  /**
   * Links the imports of a module in a cycle before it runs, because other modules may already call its hoisted
   * functions.
   */
  #linkEarly(): void {
    if (this.#isInCycle) return;
    this.#isInCycle = true;
    for (const [index, specifier] of this.#specifiers.entries()) {
      const dependency = this.#hooks.peek(specifier);
      if (dependency !== null) this.#link(index, dependency);
    }
  }

  #link(index: number, dependency: EsModule | Internal): void {
    const setter = this.#declared.setters[index];
    if (!setter) return;
    setter(importedFrom(dependency));
    if (!(dependency instanceof EsModule)) this.#hooks.follow(this.#specifiers[index]!, dependency, setter);
    else if (dependency.replacement === undefined) dependency.#importers.push(setter);
  }

  #execute(): Promise<void> | undefined {
    const running = this.#declared.execute();
    // Update the importers, because plain assignments to `exports` do not notify them.
    if (this.#hooks.commonJs !== undefined) for (const setter of this.#importers) setter(this.namespace);
    if (running !== undefined) return running.then(() => this.#hooks.onEvaluated());
    this.#hooks.onEvaluated();
    return undefined;
  }

  #publish(namespace: Internal, name: string | Internal, value: unknown): void {
    // Notify importers only of real changes. Otherwise modules that re-export each other would notify each other
    // forever.
    const hasChanged =
      this.#importers.length > 0 && differs(namespace, typeof name === "string" ? { [name]: value } : name);
    if (typeof name === "string") namespace[name] = value;
    else Object.assign(namespace, name);
    if (hasChanged) for (const setter of this.#importers) setter(namespace);
  }
}

function importedFrom(module: EsModule | Internal): Internal {
  if (!(module instanceof EsModule)) return module;
  return module.replacement === undefined ? module.namespace : compiledNamespaceOf(module.replacement);
}

function differs(namespace: Internal, exported: Internal): boolean {
  return Object.keys(exported).some((key) => !Object.is(namespace[key], exported[key]) || !(key in namespace));
}

/** Implements `import()`. It evaluates the module in a later microtask, and takes no virtual time. */
export async function importWith(hooks: Pick<EsHooks, "dependency">, specifier: unknown): Promise<Internal> {
  await undefined;
  const found = hooks.dependency(String(specifier));
  if (!(found instanceof EsModule)) return found;
  const running = found.evaluate();
  if (running !== undefined) await running;
  return importedFrom(found);
}

export function markAsCompiled(namespace: Internal): Internal {
  return "__esModule" in namespace ? namespace : Object.defineProperty(namespace, "__esModule", { value: true });
}

/** Returns the namespace object for importing a CommonJS module. Its members are live getters, as in compiled code. */
export function namespaceOf(exports: unknown): Internal {
  const isObject = exports === Object(exports);
  const namespace: Internal = Object.create(isObject ? (exports as object) : null);
  for (const name of isObject ? Object.getOwnPropertyNames(exports) : []) {
    const enumerable = Object.prototype.propertyIsEnumerable.call(exports, name);
    if (name === "default" || (!enumerable && /^(?:length|name|prototype|arguments|caller)$/.test(name))) continue;
    Object.defineProperty(namespace, name, { enumerable, configurable: true, get: () => (exports as Internal)[name] });
  }
  return Object.defineProperty(namespace, "default", { enumerable: true, value: exports });
}

/**
 * Returns a CommonJS module's namespace as compiled code sees it: the exports themselves if they have `__esModule`, and
 * callable if they are a function, as in `import * as express from "express"`.
 */
export function compiledNamespaceOf(exports: Internal): Internal {
  if (exports?.["__esModule"]) return exports;
  if (typeof exports !== "function") return namespaceOf(exports);
  return new Proxy(exports, { get: (target, name) => (name === "default" ? target : Reflect.get(target, name)) });
}

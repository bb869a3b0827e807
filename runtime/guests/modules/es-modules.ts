/** Links and evaluates the ES modules of one boot, which transform.ts has turned into `System.register` calls. */
import type { Internal } from "../internals.ts";

export type Setter = (namespace: Internal) => void;
type Declared = { readonly setters: readonly (Setter | null)[]; readonly execute: () => Promise<void> | undefined };

/** What a module passes to `System.register`. */
export type Registration = readonly [
  specifiers: readonly string[],
  declare: (publish: (name: string | Internal, value?: unknown) => unknown, context: object) => Declared,
];

/** What an ES module needs of the loader. */
export type EsHooks = {
  /** An ES module, not yet evaluated, or the namespace of any other, which is evaluated by this call. */
  dependency(specifier: string): EsModule | Internal;
  /** Null unless the dependency is an ES module. Evaluates nothing. */
  peek(specifier: string): EsModule | null;
  meta(): object;
  onEvaluated(): void;
  /** Keeps the imports from a CommonJS module current. */
  follow(specifier: string, namespace: Internal, setter: Setter): void;
  /** For compiled code that also uses `exports` or `module.exports`: its `module`. */
  readonly commonJs: { readonly exports: Internal } | undefined;
};

/** Shared, since a property of each namespace would cost every boot. */
const NAMESPACE: object = Object.create(null, { [Symbol.toStringTag]: { value: "Module" } });

/** It is also the `_context` of its code, which uses `meta`, `import` and `declares`. */
export class EsModule {
  /** The object in which the module has declared its exports: V8 keeps a literal in its fast form. */
  readonly namespace: Internal;
  readonly #specifiers: readonly string[];
  readonly #hooks: EsHooks;
  readonly #declared: Declared;
  /** Importers copy the bindings into variables, and do so again when one changes. */
  readonly #importers: Setter[] = [];
  #ownNames: Set<string> | undefined;
  #meta: object | undefined;
  #state: "new" | "entered" | "left" = "new";
  #isInCycle = false;
  #pending: Promise<void> | undefined;
  #failure: { readonly error: unknown } | null = null;

  /** `isCompiled`: it stands for the CommonJS that a compiler would make of it. */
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

  /** What the module has assigned to `module.exports`. Importers get that instead of the namespace. */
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

  /** Whether the module exports this name itself. It is first asked before any `export *` has added one. */
  declares(name: string): boolean {
    this.#ownNames ??= new Set(Object.keys(this.namespace));
    return this.#ownNames.has(name);
  }

  /**
   * Evaluates its dependencies and then itself, once. Returns a promise while a top-level `await` is unsettled. `path`
   * holds the modules whose imports led here.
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
      this.#failure = { error };
      throw error;
    } finally {
      this.#state = "left";
      path.pop();
    }
  }

  /** Linking only after the dependency has run spares a call of the setter for each of its exports. */
  #evaluateDependency(index: number, path: EsModule[]): Promise<void> | undefined {
    const dependency = this.#hooks.dependency(this.#specifiers[index]!);
    const pending = dependency instanceof EsModule ? dependency.evaluate(path) : undefined;
    this.#link(index, dependency);
    return pending;
  }

  /** In a cycle, other modules can call the functions of this one before it has run, and those need their imports. */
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
    // An assignment to `exports` has notified no importer.
    if (this.#hooks.commonJs !== undefined) for (const setter of this.#importers) setter(this.namespace);
    if (running !== undefined) return running.then(() => this.#hooks.onEvaluated());
    this.#hooks.onEvaluated();
    return undefined;
  }

  #publish(namespace: Internal, name: string | Internal, value: unknown): void {
    // Modules that export each other's names would notify each other forever.
    const isNews =
      this.#importers.length > 0 && differs(namespace, typeof name === "string" ? { [name]: value } : name);
    if (typeof name === "string") namespace[name] = value;
    else Object.assign(namespace, name);
    if (isNews) for (const setter of this.#importers) setter(namespace);
  }
}

function importedFrom(module: EsModule | Internal): Internal {
  if (!(module instanceof EsModule)) return module;
  return module.replacement === undefined ? module.namespace : compiledNamespaceOf(module.replacement);
}

function differs(namespace: Internal, exported: Internal): boolean {
  return Object.keys(exported).some((key) => !Object.is(namespace[key], exported[key]) || !(key in namespace));
}

/** `import()`: evaluates the module in a later microtask, and takes no virtual time. */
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

/** What `import` gives for the exports of a CommonJS module. Its members stay current, as they do in compiled code. */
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

/** The same as a compiler gives it: with `exports.default`, or callable, as in `import * as express from "express"`. */
export function compiledNamespaceOf(exports: Internal): Internal {
  if (exports?.["__esModule"]) return exports;
  if (typeof exports !== "function") return namespaceOf(exports);
  return new Proxy(exports, { get: (target, name) => (name === "default" ? target : Reflect.get(target, name)) });
}

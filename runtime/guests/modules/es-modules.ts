/** Links and evaluates the ES modules of one boot, which transform.ts has turned into `System.register` calls. */
import type { Internal } from "../internals.ts";

type Setter = (namespace: Internal) => void;
type Declared = { readonly setters: readonly (Setter | null)[]; readonly execute: () => Promise<void> | undefined };

/** What a module passes to `System.register`. */
export type Registration = readonly [
  specifiers: readonly string[],
  declare: (publish: (name: string | Internal, value?: unknown) => unknown, context: object) => Declared,
];

export type EsHooks = {
  /** An ES module, not yet evaluated, or the namespace of any other, which is evaluated by this call. */
  dependency(specifier: string): EsModule | Internal;
  /** Null unless the dependency is an ES module. Evaluates nothing. */
  peek(specifier: string): EsModule | null;
  /** Has `meta` and `import`. */
  readonly context: object;
  onEvaluated(): void;
};

export class EsModule {
  readonly namespace: Internal = Object.create(null, { [Symbol.toStringTag]: { value: "Module" } });
  readonly #specifiers: readonly string[];
  readonly #hooks: EsHooks;
  readonly #declared: Declared;
  /** Importers copy the bindings into variables, and do so again when one changes. */
  readonly #importers: Set<Setter> = new Set();
  #state: "new" | "entered" | "left" = "new";
  #isInCycle = false;
  #pending: Promise<void> | undefined;
  #failure: { readonly error: unknown } | null = null;

  constructor([specifiers, declare]: Registration, hooks: EsHooks) {
    this.#specifiers = specifiers;
    this.#hooks = hooks;
    const context = { ...hooks.context, declares: (name: string) => ownNames.has(name) };
    this.#declared = declare((name, value) => this.#publish(name, value), context);
    const ownNames = new Set(Object.keys(this.namespace));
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
      const waits = this.#specifiers.flatMap((_, i) => this.#evaluateDependency(i, path) ?? []);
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
    if (dependency instanceof EsModule) dependency.#importers.add(setter);
    setter(dependency instanceof EsModule ? dependency.namespace : dependency);
  }

  #execute(): Promise<void> | undefined {
    const running = this.#declared.execute();
    if (running !== undefined) return running.then(this.#hooks.onEvaluated);
    this.#hooks.onEvaluated();
    return undefined;
  }

  #publish(name: string | Internal, value: unknown): unknown {
    const { namespace } = this;
    let hasChanged = false;
    for (const key of typeof name === "string" ? [name] : Object.keys(name)) {
      const now = typeof name === "string" ? value : name[key];
      hasChanged ||= !Object.is(namespace[key], now) || !(key in namespace);
      namespace[key] = now;
    }
    if (hasChanged) for (const setter of this.#importers) setter(namespace);
    return value;
  }
}

/** What `import` gives for the exports of a CommonJS module. Its members stay current, as they do in compiled code. */
export function namespaceOf(exports: unknown, defaultExport: unknown): Internal {
  const isObject = exports === Object(exports);
  const namespace: Internal = Object.create(isObject && typeof exports !== "function" ? (exports as object) : null);
  for (const name of isObject ? Object.getOwnPropertyNames(exports) : []) {
    const enumerable = Object.prototype.propertyIsEnumerable.call(exports, name);
    if (name === "default" || (!enumerable && /^(?:length|name|prototype|arguments|caller)$/.test(name))) continue;
    Object.defineProperty(namespace, name, { enumerable, configurable: true, get: () => (exports as Internal)[name] });
  }
  return Object.defineProperty(namespace, "default", { enumerable: true, value: defaultExport });
}

/**
 * Loads modules and builds their scopes: EXTENDS, INSTANCE with substitutions and parameters, LOCAL, and submodules.
 *
 * An instance is a fresh copy of a module's definitions, in which the declared constants and variables are replaced by
 * their substitutions. The default substitution is the same name in the instantiating scope. Definitions are compiled
 * only when used, so a copy is cheap.
 */
import { type Span, TlaError } from "../errors.ts";
import { builtinModules, standardModules } from "../modules/builtin.ts";
import { missingModules } from "../modules/missing.ts";
import { type LoadedAlgorithm, readSource, type SourceFile, type TranslationStatus } from "../pluscal/read.ts";
import type { InstanceUnit, Module, Node, Param, Unit } from "../syntax/ast.ts";
import { demandLevels } from "./level-rules.ts";
import { demandNameRules, type InheritedNames } from "./name-rules.ts";
import {
  type AssumeUnit,
  childScope,
  define,
  type Entity,
  type InstanceEntity,
  type Layout,
  lookup,
  type Scope,
  type VariableEntity,
} from "./scope.ts";

/** The context in which a module's definitions are created: the root, or an instance with its substitutions. */
type Context = {
  readonly scopes: Map<string, Scope>;
  /**
   * The substitutions of the INSTANCE. Undefined in the root context, where declarations create real constants and
   * variables.
   */
  readonly bindings:
    | {
        readonly values: ReadonlyMap<string, Node>;
        readonly scope: Scope;
        readonly at: Span;
        /** The constants and variables that the instantiated module declares, and that are therefore substituted. */
        readonly declared: Set<string>;
      }
    | undefined;
  readonly layout: Layout | undefined;
};
export type Assumption = { readonly unit: AssumeUnit; readonly scope: Scope };
export type Library = {
  readonly load: (name: string) => string | undefined;
  readonly modules: Map<string, Module>;
  readonly variables: VariableEntity[];
  readonly assumptions: Assumption[];
  /**
   * All scopes created for each module name, including instances. The override `Name <- [Module] Other` applies to
   * these.
   */
  readonly scopesOf: Map<string, Scope[]>;
  /**
   * Number of extra state slots allocated for instance variables that are substituted by expressions (see
   * `virtualIndex`).
   */
  virtualCount: number;
  readonly submodules: Map<Scope, Map<string, Module>>;
  /** The identifiers of the specification's files, in the order in which they were read. */
  readonly words: string[];
  /**
   * The string literals of each module that is still being loaded. They then move to `strings`, after those of the
   * modules that it extends.
   */
  readonly stringsOf: Map<string, readonly string[]>;
  readonly strings: string[];
  /** The modules being loaded, outermost first. */
  readonly loading: string[];
  readonly algorithms: LoadedAlgorithm[];
  readonly onAlgorithm: ((status: TranslationStatus) => void) | undefined;
  /**
   * The context for built-in modules. They declare no constants or variables, so all importers share their definitions,
   * including the configuration's overrides.
   */
  readonly shared: Context;
};

export function createLibrary(
  load: (name: string) => string | undefined,
  onAlgorithm?: Library["onAlgorithm"],
): Library {
  return {
    load,
    modules: new Map(),
    variables: [],
    assumptions: [],
    scopesOf: new Map(),
    submodules: new Map(),
    words: [],
    stringsOf: new Map(),
    strings: [],
    loading: [],
    algorithms: [],
    onAlgorithm,
    virtualCount: 0,
    shared: rootContext(),
  };
}

/** Loads the root module and everything it extends. Throws TlaError for what cannot be found, parsed or resolved. */
export function loadRoot(library: Library, name: string): Scope {
  const scope = moduleScope(library, name, undefined, rootContext(), undefined);
  demandLevels(library);
  return scope;
}

function rootContext(): Context {
  return { scopes: new Map(), bindings: undefined, layout: undefined };
}

function findModule(
  library: Library,
  name: string,
  from: Scope | undefined,
  at: Span | undefined,
): { module: Module; parent: Scope | undefined } {
  for (let scope = from; scope !== undefined; scope = scope.parent) {
    const inner = library.submodules.get(scope)?.get(name);
    if (inner !== undefined) return { module: inner, parent: scope };
  }
  const known = library.modules.get(name);
  if (known !== undefined) return { module: known, parent: undefined };
  const own = standardModules.has(name) ? undefined : library.load(name);
  const text = own ?? builtinModules.get(name)?.text;
  if (text === undefined) {
    const hint = missingModules.includes(name)
      ? ": this community module is not built in; put a copy next to the specification or in a folder of --library"
      : "";
    throw new TlaError("resolve", `module ${name} cannot be found${hint}`, at);
  }
  const file = parsed(text, name);
  if (file.algorithm !== undefined) {
    library.algorithms.push(file.algorithm);
    library.onAlgorithm?.(file.algorithm.status);
  }
  if (own !== undefined) for (const word of file.words) library.words.push(word);
  for (const module of file.modules) if (!library.modules.has(module.name)) library.modules.set(module.name, module);
  library.stringsOf.set(name, own === undefined ? [] : file.strings);
  const module = library.modules.get(name);
  if (module === undefined)
    throw new TlaError("resolve", `the text of module ${name} declares no module of that name`, at);
  return { module, parent: undefined };
}

/**
 * Cache of the latest text and parsed form of each module, which is immutable. Trace validation loads the same modules
 * for every run.
 */
const files = new Map<string, { readonly text: string; readonly file: SourceFile }>();

function parsed(text: string, name: string): SourceFile {
  if (files.get(name)?.text !== text) files.set(name, { text, file: readSource(text, name) });
  return files.get(name)!.file;
}

function moduleScope(
  library: Library,
  name: string,
  from: Scope | undefined,
  wanted: Context,
  at: Span | undefined,
): Scope {
  const isLibrary = builtinModules.has(name) && (standardModules.has(name) || library.load(name) === undefined);
  const context = isLibrary ? library.shared : wanted;
  demandNoCircle(library, name, at);
  const known = context.scopes.get(name);
  if (known !== undefined) return known;
  const { module, parent } = findModule(library, name, from, at);
  const scope: Scope = {
    names: new Map(),
    parent,
    hidden: new Set(),
    instantiate: (inner, unit) => addInstance(library, inner, unit, undefined),
  };
  context.scopes.set(name, scope);
  const list = library.scopesOf.get(name) ?? [];
  list.push(scope);
  library.scopesOf.set(name, list);
  library.loading.push(name);
  for (const extended of module.extends)
    importNames(scope, moduleScope(library, extended.name, scope, context, extended.span));
  for (const text of library.stringsOf.get(name) ?? []) library.strings.push(text);
  library.stringsOf.delete(name);
  const natives = isLibrary ? builtinModules.get(name)?.natives : undefined;
  for (const [native, code] of Object.entries(natives ?? {})) {
    scope.names.set(native, { kind: "native", name: native, native: code, module: name, override: undefined });
  }
  if (!isLibrary) demandNameRules(module, inheritedNamesOf(scope));
  for (const unit of module.units) addUnit(library, scope, unit, module.name, context);
  library.loading.pop();
  return scope;
}

function demandNoCircle({ loading }: Library, name: string, at: Span | undefined): void {
  const from = loading.indexOf(name);
  if (from < 0) return;
  const circle = [...loading.slice(from), name].join(", ");
  throw new TlaError("resolve", `a module cannot extend or instantiate itself: ${circle}`, at);
}

/**
 * Returns the names that a module inherits from extended and enclosing modules. Call it before the module's own names
 * are added.
 */
function inheritedNamesOf(scope: Scope): InheritedNames {
  const imported = new Map(scope.names);
  return {
    isKnown: (name) => imported.has(name) || (scope.parent !== undefined && lookup(scope.parent, name) !== undefined),
    owner: (name) => {
      const entity = imported.get(name);
      return entity === undefined || isFromCommunity(entity) || !("module" in entity) ? undefined : entity.module;
    },
  };
}

/** Names from the Community Modules may be redefined, because what those modules export varies between releases. */
function isFromCommunity(entity: Entity): boolean {
  return "module" in entity && builtinModules.has(entity.module) && !standardModules.has(entity.module);
}

/** Adds an imported name to a scope. A name from the Community Modules does not replace one defined elsewhere. */
function importName(target: Scope, name: string, entity: Entity): void {
  const known = target.names.get(name);
  if (known === undefined || isFromCommunity(known) || !isFromCommunity(entity)) target.names.set(name, entity);
}

function importNames(target: Scope, source: Scope): void {
  for (const [name, entity] of source.names) if (source.hidden?.has(name) !== true) importName(target, name, entity);
}

function addUnit(library: Library, scope: Scope, unit: Unit, module: string, context: Context): void {
  if ("isLocal" in unit && unit.isLocal && unit.name !== undefined) scope.hidden?.add(unit.name);
  switch (unit.kind) {
    case "recursive":
      return;
    case "constants":
      for (const param of unit.params) scope.names.set(param.name, declareConstant(param, module, context, unit.span));
      return;
    case "variables":
      for (const name of unit.names) scope.names.set(name, declareVariable(library, name, context, unit.span));
      return;
    case "assume":
      if (context.bindings === undefined) library.assumptions.push({ unit, scope });
      if (unit.name !== undefined)
        scope.names.set(
          unit.name,
          define({ ...unit, name: unit.name, params: [] }, { scope, up: context.layout, module, isLocal: false }),
        );
      return;
    case "module": {
      const inner = library.submodules.get(scope) ?? new Map<string, Module>();
      inner.set(unit.module.name, unit.module);
      library.submodules.set(scope, inner);
      return;
    }
    case "instance":
      addInstance(library, scope, unit, context.layout);
      return;
    case "function":
      scope.names.set(
        unit.name,
        define({ ...unit, params: [] }, { scope, up: context.layout, module, isLocal: unit.isLocal }),
      );
      return;
    default:
      scope.names.set(unit.name, define(unit, { scope, up: context.layout, module, isLocal: unit.isLocal }));
  }
}

/**
 * Adds an INSTANCE to a scope. The definitions of an unnamed instance are imported directly, and those of a named one
 * are reached as `Name!Op`.
 */
export function addInstance(library: Library, scope: Scope, unit: InstanceUnit, up: Layout | undefined): void {
  if (unit.name === undefined) {
    const declared = new Set<string>();
    const made = instantiate(library, scope, unit, up, scope, declared);
    for (const [name, entity] of made.names) {
      // Skip LOCAL names, and the module's declared constants and variables, which are substituted by existing names.
      if (made.hidden?.has(name) === true || declared.has(name)) continue;
      if (!unit.isLocal) scope.hidden?.delete(name);
      else if (!scope.names.has(name)) scope.hidden?.add(name);
      if (!scope.names.has(name) || entity.kind !== "native") importName(scope, name, entity);
    }
    return;
  }
  const layout: Layout | undefined = unit.params.length === 0 ? undefined : { up, size: 1 + unit.params.length };
  let made: Scope | undefined;
  const names = (): Scope => {
    if (made !== undefined) return made;
    const inner = childScope(scope);
    if (layout !== undefined) {
      unit.params.forEach((param, i) => {
        inner.names.set(param.name, { kind: "param", name: param.name, layout, slot: 1 + i, arity: param.arity });
      });
    }
    made = instantiate(library, inner, unit, layout ?? up, scope);
    return made;
  };
  const entity: InstanceEntity = {
    kind: "instance",
    name: unit.name,
    params: unit.params,
    layout,
    up,
    names,
    isLocal: unit.isLocal,
  };
  scope.names.set(unit.name, entity);
  // Instantiate now, so that a missing module or substitution is an error even if the instance is never used.
  names();
}

function instantiate(
  library: Library,
  bindingScope: Scope,
  unit: InstanceUnit,
  layout: Layout | undefined,
  from: Scope,
  declared: Set<string> = new Set(),
): Scope {
  const values = new Map<string, Node>();
  for (const { name, value } of unit.substitutions) {
    if (values.has(name)) throw new TlaError("resolve", `${name} is substituted twice in this INSTANCE`, value.span);
    values.set(name, value);
  }
  const context: Context = {
    scopes: new Map(),
    bindings: { values, scope: bindingScope, at: unit.span, declared },
    layout,
  };
  const scope = moduleScope(library, unit.module, from, context, unit.span);
  for (const [name, value] of values)
    if (!declared.has(name))
      throw new TlaError(
        "resolve",
        `module ${unit.module} declares no constant or variable ${name}, so nothing can be substituted for it`,
        value.span,
      );
  return scope;
}

function declareConstant(param: Param, module: string, context: Context, span: Span): Entity {
  if (context.bindings !== undefined) return substituted(param, context, span);
  return { kind: "constant", name: param.name, arity: param.arity, module, value: undefined, override: undefined };
}

function declareVariable(library: Library, name: string, context: Context, span: Span): Entity {
  if (context.bindings !== undefined) return substituted({ name, arity: 0 }, context, span, true);
  const entity: VariableEntity = { kind: "variable", name, index: library.variables.length };
  library.variables.push(entity);
  return entity;
}

/** Returns the entity that replaces a declared constant or variable in an instantiated module. */
function substituted(param: Param, context: Context, span: Span, isVariable = false): Entity {
  const { values, scope, at, declared } = context.bindings!;
  declared.add(param.name);
  const given = values.get(param.name);
  const isPlainName =
    given === undefined || (given.kind === "apply" && given.prefix.length === 0 && given.args.length === 0);
  if (isPlainName) {
    const name = given !== undefined && given.kind === "apply" ? given.name : param.name;
    for (let inside: Scope | undefined = scope; inside !== undefined; inside = inside.parent) {
      const found = inside.names.get(name);
      if (found === undefined) continue;
      if (isVariable && found.kind === "param") found.level = 1;
      // A variable that is substituted by a definition needs an entity of its own, because ENABLED treats it as a
      // variable.
      if (!isVariable || found.kind !== "definition") return found;
      const body: Node = given ?? { kind: "apply", prefix: [], name, args: [], span: at };
      const wrapped = define(
        { name: param.name, params: [], body, span: body.span },
        { scope, up: context.layout, module: span.module, isLocal: false },
      );
      return { ...wrapped, standsForVariable: true };
    }
    const what =
      given === undefined
        ? `this INSTANCE gives no value to ${name}, and no ${name} is known here`
        : `unknown name ${name}`;
    throw new TlaError("resolve", what, given?.span ?? at);
  }
  const place = { scope, up: context.layout, module: span.module, isLocal: false };
  if (given.kind === "lambda") {
    return define(
      {
        name: param.name,
        params: given.params.map((name) => ({ name, arity: 0 })),
        body: given.body,
        span: given.span,
      },
      place,
    );
  }
  if (param.arity === 0)
    return {
      ...define({ name: param.name, params: [], body: given, span: given.span }, place),
      standsForVariable: isVariable,
    };
  const params = Array.from({ length: param.arity }, (_unused, i) => ({ name: `$${i}`, arity: 0 }));
  const args = params.map(({ name }): Node => ({ kind: "apply", prefix: [], name, args: [], span: given.span }));
  const body: Node = given.kind === "apply" ? { ...given, args } : given;
  return define({ name: param.name, params, body, span: given.span }, place);
}

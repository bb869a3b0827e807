/** Reads the API of every entry point in a package.json with the TypeScript checker. */
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import * as ts from "typescript/unstable/sync";
import type { Api, Definition, Members, Parameters, Reference, Shape, Signature, TypeParameter } from "./api-shape.ts";
import {
  byName,
  type Declaration,
  declarationOf,
  hasPrivateModifier,
  isForeign,
  isInternal,
  isPrivate,
  isRequired,
  isTypeOnly,
} from "./symbols.ts";

/** The source file of each entry point of the package in `root`, by the name under which it is imported. */
export function entryPoints(root: string): ReadonlyMap<string, string> {
  const { name, exports } = JSON.parse(fs.readFileSync(path.join(root, "package.json"), "utf8")) as {
    name: string;
    exports: Record<string, string | { types: string }>;
  };
  const entries = new Map<string, string>();
  for (const [subpath, target] of Object.entries(exports)) {
    if (typeof target === "string") continue;
    const source = target.types.replace(/^\.\/dist\//, "").replace(/\.d\.ts$/, ".ts");
    entries.set(path.posix.join(name, subpath), path.join(root, source));
  }
  return entries;
}

/** Describes the exports of the entry points. */
export function readApi(root: string, entries: ReadonlyMap<string, string> = entryPoints(root)): Api {
  return withProject(root, [...entries.values()], (project) => new ApiReader(project).read(entries));
}

/** Compiles the files with the options of the tsconfig.json in `root`. The project is valid only during `read`. */
export function withProject<T>(root: string, files: readonly string[], read: (project: ts.Project) => T): T {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-api-"));
  const config = path.join(folder, "tsconfig.json");
  const compilerOptions = { typeRoots: [path.join(root, "node_modules", "@types")] };
  fs.writeFileSync(
    config,
    JSON.stringify({ extends: path.join(root, "tsconfig.json"), compilerOptions, files, include: [] }),
  );
  const compiler = new ts.API({ cwd: root });
  try {
    const [project] = compiler.updateSnapshot({ openProjects: [config] }).getProjects();
    return read(project!);
  } finally {
    compiler.close();
    fs.rmSync(folder, { recursive: true });
  }
}

/**
 * Types that no entry point exports, and that a program only gets from one function and passes to another: the syntax
 * trees and compiled models of the TLA+ engine. Their structure is not part of the API.
 */
const HANDLES: ReadonlySet<string> = new Set(["Model", "Module", "Node", "Scoped", "Entity", "Machine", "Library"]);

/** TypeFormatFlags, which the compiler does not export: NoTruncation, UseAliasDefinedOutsideCurrentScope, InTypeAlias. */
export const TEXT_FLAGS: number = 1 | (1 << 14) | (1 << 23);

class ApiReader {
  readonly #project: ts.Project;
  readonly #checker: ts.Checker;
  readonly #exported: Set<number> = new Set();
  readonly #names: Map<number, string> = new Map();
  readonly #types: Map<string, Definition> = new Map();
  readonly #shapes: Map<number, Shape> = new Map();
  /** Anonymous types that are being read, each with the name that it got when it turned out to be recursive. */
  readonly #open: Map<number, string | null> = new Map();

  constructor(project: ts.Project) {
    this.#project = project;
    this.#checker = project.checker;
  }

  read(entries: ReadonlyMap<string, string>): Api {
    const checker = this.#checker;
    const values: Record<string, Shape> = {};
    const exportedTypes: Record<string, Definition> = {};
    const exports = [...entries].flatMap(([entry, file]) => {
      const source = this.#project.program.getSourceFile(file);
      if (source === undefined) throw new Error(`The entry point ${entry} has no source file ${file}.`);
      return byName(checker.getExportsOfModule(checker.getSymbolAtLocation(source)!)).map((exported) => {
        const symbol = exported.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(exported) : exported;
        this.#exported.add(symbol.id);
        return { key: `${entry} ${exported.name}`, exported, symbol };
      });
    });
    for (const { key, exported, symbol } of exports) {
      if (symbol.flags & ts.SymbolFlags.Value && !isTypeOnly(exported))
        values[key] = this.#shape(checker.getTypeOfSymbol(symbol)!);
      if (symbol.flags & ts.SymbolFlags.Type)
        exportedTypes[key] = { is: this.#shape(checker.getDeclaredTypeOfSymbol(symbol)), ...this.#generic(symbol) };
    }
    const types = [...this.#types].sort(([x], [y]) => (x < y ? -1 : 1));
    return { values, exportedTypes, types: Object.fromEntries(types) };
  }

  #shape(type: ts.Type): Shape {
    const shape = this.#shapes.get(type.id) ?? this.#named(type) ?? this.#anonymous(type);
    this.#shapes.set(type.id, shape);
    return shape;
  }

  /** The checker flattens unions and drops their aliases, so a type without a name can contain itself. */
  #anonymous(type: ts.Type): Shape {
    if (!(type.isObjectType() || type.isIntersectionType()) || type.isTypeReference()) return this.#structure(type);
    if (this.#open.has(type.id)) {
      const ref = this.#reserve("Recursive");
      this.#open.set(type.id, ref);
      return { ref };
    }
    this.#open.set(type.id, null);
    const is = this.#structure(type);
    const ref = this.#open.get(type.id)!;
    this.#open.delete(type.id);
    if (ref === null) return is;
    this.#types.set(ref, { is });
    return { ref };
  }

  #reserve(base: string): string {
    let name = base;
    for (let number = 2; this.#types.has(name); number++) name = `${base}${number}`;
    this.#types.set(name, { is: "never" });
    return name;
  }

  #named(type: ts.Type): Shape | null {
    const alias = type.getAliasSymbol();
    const named = alias ?? (type.isObjectType() ? type.getSymbol() : undefined);
    if (named !== undefined && HANDLES.has(named.name) && !this.#exported.has(named.id)) return "handle";
    if (alias !== undefined && !isForeign(alias)) return this.#alias(type, alias);
    if (!type.isObjectType()) return null;
    const target = type.isTypeReference() ? type.getTarget() : type;
    if (!target.isClassOrInterface()) return null;
    const symbol = target.getSymbol()!;
    const count = target.getTypeParameters().length; // the checker appends the type of `this`
    const args = type.isTypeReference() ? this.#checker.getTypeArguments(type).slice(0, count) : [];
    return isForeign(symbol) ? { lib: symbol.name, ...this.#arguments(args) } : this.#reference(symbol, args);
  }

  /** Substituting arguments cannot evaluate a computed type, so each of its instances is read as a type of its own. */
  #alias(type: ts.Type, alias: ts.Symbol): Shape {
    const reference = this.#reference(alias, type.getAliasTypeArguments());
    const { args } = reference;
    if (args === undefined || JSON.stringify(args).includes(`"'`) || !this.#isComputed(reference.ref)) return reference;
    const ref = this.#reserve(`${alias.name}Instance`);
    this.#shapes.set(type.id, { ref });
    this.#types.set(ref, { is: this.#structure(type) });
    return { ref };
  }

  #isComputed(name: string, seen: Set<string> = new Set()): boolean {
    if (seen.has(name)) return false;
    seen.add(name);
    const text = JSON.stringify(this.#types.get(name));
    const generics = [...text.matchAll(/"ref":"(\w+)","args"/g)];
    return /"~|"and":/.test(text) || generics.some(([, inner]) => this.#isComputed(inner!, seen));
  }

  #reference(symbol: ts.Symbol, args: readonly ts.Type[]): Reference {
    let name = this.#names.get(symbol.id);
    if (name === undefined) {
      name = this.#reserve(symbol.name);
      this.#names.set(symbol.id, name);
      const is = this.#structure(this.#checker.getDeclaredTypeOfSymbol(symbol));
      this.#types.set(name, { is, ...this.#generic(symbol) });
    }
    return { ref: name, ...this.#arguments(args) };
  }

  #arguments(args: readonly ts.Type[]): { readonly args?: readonly Shape[] } {
    return args.length === 0 ? {} : { args: args.map((type) => this.#shape(type)) };
  }

  #structure(type: ts.Type): Shape {
    if (type.isTypeParameter()) return `'${type.getSymbol()!.name}`;
    if (type.flags & ts.TypeFlags.Boolean) return "boolean";
    if (type.isUnionType()) return this.#union(type);
    if (type.isIntersectionType()) {
      const parts = type.getTypes();
      const isPlain = parts.every((part) => part.isObjectType() && !this.#isOpaque(part));
      return isPlain ? this.#members(type) : { and: parts.map((part) => this.#shape(part)) };
    }
    if (!type.isObjectType() || this.#isOpaque(type)) return this.#text(type);
    if (!type.isTypeReference()) return this.#members(type);
    const target = type.getTarget();
    const args = this.#checker.getTypeArguments(type);
    if (target.isTupleType()) {
      const of = args.map((element) => this.#shape(element));
      const min = (target.elementFlags ?? []).filter((flags) => flags & ts.ElementFlags.Required).length;
      const open = of.slice(target.fixedLength);
      const rest = open.length === 0 ? {} : { rest: open.length === 1 ? open[0]! : { or: open } };
      const tuple = { of: of.slice(0, target.fixedLength), min, ...rest };
      return { tuple, ...(target.readonly ? { isReadonly: true } : {}) };
    }
    const symbol = target.getSymbol()!;
    return isForeign(symbol) ? { lib: symbol.name, ...this.#arguments(args) } : this.#members(type);
  }

  /** Keeps `A | undefined` short where A is a large union with a name. */
  #union(type: ts.UnionType): Shape {
    const members = type.getTypes();
    const nullish = members.filter(({ flags }) => flags & (ts.TypeFlags.Undefined | ts.TypeFlags.Null));
    const rest = nullish.length > 0 && members.length > 2 ? this.#checker.getNonNullableType(type) : undefined;
    const parts = rest?.getAliasSymbol() === undefined ? members : [...nullish, rest];
    return { or: parts.map((part) => this.#shape(part)) };
  }

  /** A mapped type over a type parameter has no members until it is instantiated. */
  #isOpaque(type: ts.ObjectType): boolean {
    if (!(type.objectFlags & ts.ObjectFlags.Mapped)) return false;
    return this.#checker.getPropertiesOfType(type).length + this.#checker.getIndexInfosOfType(type).length === 0;
  }

  #text(type: ts.Type): string {
    if (type.isIntrinsicType()) return type.intrinsicName;
    if (type.isStringLiteralType()) return JSON.stringify(type.value);
    const text = this.#checker.typeToString(type, undefined, TEXT_FLAGS).replace(/import\("[^"]*"\)\./g, "");
    return type.isLiteralType() ? text : `~${text}`;
  }

  #members(type: ts.Type): Members {
    const checker = this.#checker;
    const all = byName(checker.getPropertiesOfType(type)).filter((symbol) => !isInternal(symbol));
    const visible = all.filter((symbol) => !isPrivate(symbol) && !(symbol.flags & ts.SymbolFlags.Prototype));
    const types = visible.length === 0 ? [] : checker.getTypeOfSymbol(visible);
    const props: Record<string, Shape> = {};
    visible.forEach((symbol, i) => {
      const name = symbol.name.replace(/^.*@(\w+)@\d+$/, "[Symbol.$1]");
      props[symbol.flags & ts.SymbolFlags.Optional ? `${name}?` : name] = this.#shape(types[i]!);
    });
    for (const { keyType, valueType } of checker.getIndexInfosOfType(type))
      props[`[${this.#text(keyType)}]`] = this.#shape(valueType);
    const call = this.#signatures(type, ts.SignatureKind.Call);
    const construct = this.#signatures(type, ts.SignatureKind.Construct);
    return {
      ...(Object.keys(props).length === 0 ? {} : { props }),
      ...(call.length === 0 ? {} : { call }),
      ...(construct.length === 0 ? {} : { new: construct }),
      ...(all.some(isPrivate) ? { isNominal: true } : {}),
    };
  }

  #signatures(type: ts.Type, kind: ts.SignatureKind): readonly Signature[] {
    return this.#checker
      .getSignaturesOfType(type, kind)
      .filter(({ declaration }) => !hasPrivateModifier(declaration?.resolve()))
      .map((signature) => {
        const generic = signature.getTypeParameters().map((parameter) => this.#typeParameter(parameter));
        const returns = this.#shape(this.#checker.getReturnTypeOfSignature(signature)!);
        return { ...this.#parameters(signature), returns, ...(generic.length === 0 ? {} : { generic }) };
      });
  }

  #parameters(signature: ts.Signature): Parameters {
    const symbols = signature.getParameters();
    const of = symbols.map((symbol) => this.#shape(this.#checker.getTypeOfSymbol(symbol)!));
    const min = 1 + symbols.findLastIndex((symbol) => isRequired(declarationOf(symbol)));
    const shapes = of.map((shape, i): Shape => (i < min ? shape : orUndefined(shape)));
    return signature.hasRestParameter ? { of: shapes.slice(0, -1), min, rest: of.at(-1)! } : { of: shapes, min };
  }

  #generic(symbol: ts.Symbol): { readonly generic?: readonly TypeParameter[] } {
    const declarations = symbol.declarations.map((handle) => handle.resolve() as Declaration);
    const nodes = declarations.find(({ typeParameters }) => typeParameters !== undefined)?.typeParameters;
    if (nodes === undefined) return {};
    return { generic: [...nodes].map((node) => this.#typeParameter(this.#checker.getTypeAtLocation(node.name!)!)) };
  }

  #typeParameter(type: ts.Type): TypeParameter {
    const symbol = type.getSymbol()!;
    const bound = this.#checker.getConstraintOfTypeParameter(type as ts.TypeParameter);
    return {
      name: `'${symbol.name}`,
      ...(bound === undefined ? {} : { bound: this.#shape(bound) }),
      ...(declarationOf(symbol)?.defaultType === undefined ? {} : { hasDefault: true }),
    };
  }
}

/** A parameter with a default value accepts undefined, although its type inside the function does not say so. */
function orUndefined(shape: Shape): Shape {
  const members = typeof shape === "object" && "or" in shape ? shape.or : [shape];
  return members.includes("undefined") ? shape : { or: ["undefined", ...members] };
}

/** Reads declarations as they are written, with their doc comments. The compiler only resolves the names in them. */
import * as path from "node:path";
import * as ast from "typescript/unstable/ast";
import * as ts from "typescript/unstable/sync";
import { TEXT_FLAGS } from "../../compatibility/read-api.ts";
import { hasPrivateModifier, isForeign } from "../../compatibility/symbols.ts";
import { readPage, repository } from "../pages.ts";
import { withoutMargin } from "./comment.ts";
import { OPAQUE } from "./contents.ts";

export type Member = { readonly code: string; readonly doc: string; readonly members: readonly Member[] };

/** `uses` has the declarations that its types name. */
export type Entry = Member & { readonly name: string; readonly uses: readonly ts.Symbol[] };

/** Each kind of node has only some of these fields. */
type Node = ast.Node &
  Partial<Record<"name" | "type" | "body" | "initializer" | "typeName", ast.Node>> &
  Partial<Record<"members" | "types", readonly ast.Node[]>>;

/** Returns the exports with these names. For "*", it returns all of them, in the order of their sources. */
export function exportsOf({ program, checker }: ts.Project, file: string, names: string): ts.Symbol[] {
  const module = checker.getSymbolAtLocation(program.getSourceFile(path.resolve(repository, file))!)!;
  const all = checker.getExportsOfModule(module).map((symbol) => resolved(checker, symbol));
  const placeOf = ({ declarations: [first] }: ts.Symbol): string => `${first!.path} ${1e6 + first!.resolve()!.pos}`;
  return names.split(/\s+/).flatMap((name) => {
    if (name === "*") return all.toSorted((x, y) => (placeOf(x) < placeOf(y) ? -1 : 1));
    const found = all.find((symbol) => symbol.name === name);
    if (found === undefined) throw new Error(`${file} does not export ${name}. Update tests/docs/api/contents.ts.`);
    return [found];
  });
}

export function entryOf({ checker }: ts.Project, symbol: ts.Symbol): Entry {
  const nodes = callable(symbol.declarations.map((handle) => handle.resolve()!));
  const uses = nodes
    .flatMap(descendants)
    .flatMap(referenceOf)
    .map((name) => resolved(checker, checker.getSymbolAtLocation(name)!))
    .filter((used) => used.id !== symbol.id && !(used.flags & ts.SymbolFlags.TypeParameter) && !isForeign(used))
    .filter((used) => !OPAQUE.includes(used.name));
  const parts = nodes.map((node) => memberOf(checker, node));
  // Each overload of a function may have a comment of its own.
  const doc = parts.map((part) => part.doc).join("\n\n");
  return { ...parts[0]!, name: symbol.name, code: parts.map(({ code }) => code).join("\n"), doc, uses };
}

/** Reads the exported declarations of a Go file. It relies on the layout of gofmt, so that it needs no Go toolchain. */
export function goEntries(file: string): Entry[] {
  const declaration = /^((?:\/\/.*\n)*)(type [A-Z].*\{\n[\s\S]*?^\}|(?:package |(?:func|var|type|const) [A-Z]).*)/gm;
  return [...readPage(file).matchAll(declaration)].map(([, doc, code]) => ({
    name: /^\w+ (\w+)/.exec(code!)![1]!,
    code: code!.replace(/ \{$/, ""),
    doc: doc!.replace(/^\/\/ ?/gm, "").trim(),
    members: [],
    uses: [],
  }));
}

function memberOf(checker: ts.Checker, node: Node): Member {
  const isConstant = ast.isVariableDeclaration(node);
  const owner = isConstant ? node.parent.parent : node;
  // A comment that is followed by an empty line is the header of its file.
  const comment = /\/\*\*((?:(?!\*\/).)*)\*\/(?:\n *\/\/[^\n]*)*\n? *$/s.exec(
    owner.getFullText().slice(0, owner.getLeadingTriviaWidth()),
  );
  const doc = withoutMargin(comment?.[1] ?? "");
  const records = recordsIn(node);
  let code = node.getText().slice(0, (implementationOf(node)?.getStart() ?? node.end) - node.getStart());
  for (const record of records)
    code = record === node ? code.slice(0, code.indexOf(" {\n")) : code.replace(record.getText(), "{ … }");
  for (const lookup of descendants(node).filter(ast.isIndexedAccessTypeNode)) {
    // The members of a union say more than `(typeof GUARANTEES)[number]`.
    const text = checker.typeToString(checker.getTypeAtLocation(lookup)!, undefined, TEXT_FLAGS);
    if (text.startsWith('"')) code = code.replace(lookup.getText(), text);
  }
  return {
    code:
      (isConstant ? "const " : "") +
      code.replace(/^export |\b(async|override) |\breadonly (?=[\w".]+\??:|\[\w+(: \w+\]| in))|[\s=;]+$/g, ""),
    doc,
    members: records.flatMap(({ members }) => callable(members!).map((member) => memberOf(checker, member))),
  };
}

/** Returns the parts whose members are listed one by one. Unions, and records without comments, read better as code. */
function recordsIn(node: Node): Node[] {
  if (node.members !== undefined) return ast.isClassDeclaration(node) || node.getText().includes("/**") ? [node] : [];
  if (ast.isIntersectionTypeNode(node)) return node.types.flatMap(recordsIn);
  return node.type === undefined ? [] : recordsIn(node.type);
}

/** The value of a constant is shown if it is plain data, such as a table of defaults. */
function implementationOf(node: Node): Node | undefined {
  return node.body ?? (ast.isVariableDeclaration(node) && !hasCode(node.initializer!) ? undefined : node.initializer);
}

function hasCode(node: Node): boolean {
  return node.body !== undefined || ast.isCallExpression(node) || node.forEachChild(hasCode) === true;
}

/** Returns the name of the type or the constant that this node refers to. */
function referenceOf(node: Node): Node | readonly [] {
  return ast.isExpressionWithTypeArguments(node) || ast.isSpreadAssignment(node)
    ? node.expression
    : (node.typeName ?? []);
}

/** Returns the node and all that callers can see in it. */
function descendants(node: Node): Node[] {
  const nodes = [node];
  node.forEachChild((child) => {
    if (child !== implementationOf(node) && isPublic(child)) nodes.push(...descendants(child));
  });
  return nodes;
}

/** Leaves out private and deprecated members, and the implementation of an overloaded function. */
function callable(nodes: readonly Node[]): Node[] {
  const overloaded = nodes.filter(({ body }) => body === undefined).map(({ name }) => name?.getText());
  return nodes.filter((node) => isPublic(node) && !(node.body && overloaded.includes(node.name?.getText())));
}

function isPublic(node: Node): boolean {
  if (node.getFullText().slice(0, node.getLeadingTriviaWidth()).includes("@internal")) return false;
  return (
    !hasPrivateModifier(node) && !/^(protected |static \{|(static |readonly |async |get |\*)*#)/.test(node.getText())
  );
}

function resolved(checker: ts.Checker, symbol: ts.Symbol): ts.Symbol {
  return symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol;
}

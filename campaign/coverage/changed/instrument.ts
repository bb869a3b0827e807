/**
 * Inserts probes (runtime/loader/probes.mjs) into the changed code of a module. Each statement and each branch that has
 * code on a changed line gets one, and so do both outcomes of a changed condition.
 *
 * V8's counters, which `--coverage` reads, would slow down all code, and not only the changed lines.
 */
import { createRequire } from "node:module";
import { asInsertion, probeCall } from "../../../runtime/loader/probes.mjs";

export type Instrumenting = {
  /** The extension of this name selects the syntax. */
  readonly name: string;
  /** Returns the changed line that a position of the text comes from, if any. Positions count from 0. */
  readonly changedLineAt: (line: number, column: number) => number | undefined;
  /** Registers a probe for code on these changed lines, and returns its number. */
  readonly addProbe: (lines: readonly number[]) => number;
};

/** A node of swc's syntax tree. A span counts the bytes of UTF-8, from 1. */
type Node = { readonly type?: string; readonly span: { start: number; end: number }; readonly [key: string]: unknown };
/** The changed lines of one statement or branch, without those of the statements and branches inside it. */
type Lines = Set<number>;
type Insertion = readonly [offset: number, code: string];
/** Returns the code to insert before and after a node. */
type Form = (call: string) => readonly [before: string, after: string];

const IN_LIST: Form = (call) => [`${call};`, ""];
const AS_BLOCK: Form = (call) => [`{${call};`, "}"];
const AS_VALUE: Form = (call) => [`(${call},`, ")"];

const STATEMENT = /^(?!Empty|Block)\w+Statement$|^(?:Variable|Using)Declaration$|^ExportDefaultExpression$/;
const LOOP = /^(?:For|ForIn|ForOf|While)Statement$/;
const FUNCTION = /^(?:Arrow)?FunctionExpression$|^ClassExpression$/;
const SHORT_CIRCUIT = /^(?:&&|\|\||\?\?)=?$/;
const TYPES = /^(?:type[A-Z]\w+|returnType|superTypeParams|implements|span)$/;

/** Returns the text with probes, or null if no code has changed. Throws if the text cannot be parsed. */
export function instrument(given: string, { name, changedLineAt, addProbe }: Instrumenting): string | null {
  const text = given.replace(/^\uFEFF/, "");
  const bytes = Buffer.from(text);
  const starts = [0];
  for (let at = bytes.indexOf(10); at >= 0; at = bytes.indexOf(10, at + 1)) starts.push(at + 1);
  const lineOf = bytesToLines(starts, bytes.length);
  // Insertions at the same offset keep their order in this list: an outer node opens first and closes last.
  const insertions: Insertion[] = [];

  const note = (offset: number, owner: Lines | null): void => {
    const changed = owner === null ? undefined : changedLineAt(lineOf[offset]!, offset - starts[lineOf[offset]!]!);
    if (changed !== undefined) owner?.add(changed);
  };

  /** Visits a statement or a branch, and gives it a probe if it has changed lines. It also inherits those of `cause`. */
  const probe = (node: Node, form: Form, cause: Lines = new Set()): void => {
    const [lines, position] = [new Set(cause), insertions.length];
    visit(node, lines);
    // The last line counts too, because it may be the only neighbour of removed code.
    if (lines.size === 0 && node.type !== "BlockStatement") note(node.span.end - 2, lines);
    if (lines.size === 0) return;
    const [before, after] = form(probeCall(addProbe([...lines])));
    insertions.splice(position, 0, [node.span.start - 1, before]);
    if (after !== "") insertions.push([node.span.end - 1, after]);
  };

  /** Visits the branches that a condition selects. `owner` has the lines of the code around them. */
  const choose = (node: Node, form: Form, owner: Lines | null): void => {
    const cause: Lines = new Set();
    visit(node["test"], cause);
    for (const line of cause) owner?.add(line);
    for (const arm of [node["consequent"], node["alternate"]] as (Node | null)[]) {
      if (arm) branch(arm, form, owner, cause);
      else if (cause.size > 0) insertions.push([node.span.end - 1, ` else ${probeCall(addProbe([...cause]))};`]);
    }
  };

  // A function is not wrapped, because it would lose the name that it gets from its place.
  const branch = (node: Node, form: Form, owner: Lines | null, cause?: Lines): void =>
    FUNCTION.test(node.type!) ? visit(node, owner) : probe(node, form, cause);

  const visit = (value: unknown, owner: Lines | null): void => {
    if (typeof value !== "object" || value === null) return;
    const node = value as Node;
    const { type = "" } = node;
    if (node["declare"] === true || /^Ts(?:Interface|TypeAlias|Enum)Declaration$/.test(type)) return;
    if (type !== "" && !("stmts" in node) && node.span !== undefined) note(node.span.start - 1, owner);
    const isIf = type === "IfStatement";
    if (isIf || type === "ConditionalExpression") choose(node, isIf ? AS_BLOCK : AS_VALUE, owner);
    else visitChildren(node, owner);
  };

  const visitChildren = (node: Node, owner: Lines | null): void => {
    const { type = "" } = node;
    for (const [key, child] of Object.entries(node)) {
      if (TYPES.test(key) || typeof child !== "object" || child === null) continue;
      if (Array.isArray(child))
        for (const each of child) {
          if (isStatement(each)) probe(each, IN_LIST);
          // The members of a class and the parameters of a function are not executed where they are declared.
          else visit(each, key === "params" || type.startsWith("Class") ? null : owner);
        }
      else if (key === "body" && LOOP.test(type)) probe(child as Node, AS_BLOCK);
      else if (isOptionalValue(node, key)) branch(child as Node, AS_VALUE, owner);
      else visit(child, owner);
    }
  };

  visit(parse(text, name), null);
  if (insertions.length === 0) return null;
  insertions.sort(([x], [y]) => x - y);
  const parts = insertions.map(
    ([at, code], i) => bytes.toString("utf8", insertions[i - 1]?.[0], at) + asInsertion(code),
  );
  return (text === given ? "" : "\uFEFF") + parts.join("") + bytes.toString("utf8", insertions.at(-1)![0]);
}

function isStatement(node: Node | null): boolean {
  if (node?.type === "ExportDeclaration") return isStatement(node["declaration"] as Node);
  return node !== null && STATEMENT.test(node.type ?? "") && node["declare"] !== true && !isDirective(node);
}

function isDirective(node: Node): boolean {
  return node.type === "ExpressionStatement" && (node["expression"] as Node).type === "StringLiteral";
}

/** True if this child is an expression that is not evaluated each time that its parent is. */
function isOptionalValue(parent: Node, key: string): boolean {
  if (key === "right") return SHORT_CIRCUIT.test(String(parent["operator"])) || parent.type === "AssignmentPattern";
  if (key === "value") return parent.type === "ClassProperty" || parent.type === "PrivateProperty";
  return key === "body" && parent.type === "ArrowFunctionExpression" && !("stmts" in (parent[key] as Node));
}

/** Returns the line of each byte, from the offsets at which the lines start. */
function bytesToLines(starts: readonly number[], length: number): Uint32Array {
  const lines = new Uint32Array(length + 1);
  for (const [line, start] of starts.entries()) lines.fill(line, start, starts[line + 1]);
  return lines;
}

function parse(text: string, name: string): Node {
  const { parseSync } = createRequire(import.meta.url)("@swc/core") as {
    parseSync(text: string, options: object): Node;
  };
  const syntax = /\.[cm]?tsx?$/.test(name)
    ? { syntax: "typescript", tsx: name.endsWith("x") }
    : { syntax: "ecmascript", jsx: true, explicitResourceManagement: true };
  try {
    return parseSync(text, { ...syntax, decorators: true, isModule: "unknown" });
  } catch {
    // CommonJS allows `return` outside of a function.
    return parseSync(text, { ...syntax, decorators: true, isModule: "commonjs" });
  }
}

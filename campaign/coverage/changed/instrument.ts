/**
 * Inserts probes (runtime/loader/probes.mjs) into the changed code of a module. Each statement and each branch that has
 * code on a changed line gets one, and so do both outcomes of a changed condition. A line gets no probe, and is not
 * counted, where one would change a function's name or an error's message. Only a function's `toString` shows probes.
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

const STATEMENT = /^(?!Empty|Block)\w+Statement$|^(?:Variable|Using|TsEnum)Declaration$|^ExportDefaultExpression$/;
const LOOP = /^(?:For|ForIn|ForOf|While)Statement$/;
const FUNCTION = /^(?:Arrow)?FunctionExpression$|^ClassExpression$/;
const PARENTHESES_OR_CAST = /^(?:Parenthesis|Ts\w+)Expression$|^Ts(?:TypeAssertion|Instantiation)$/;
const SHORT_CIRCUIT = /^(?:&&|\|\||\?\?)=?$/;
const TYPES = /^(?:type[A-Z]\w+|returnType|superTypeParams|implements|span)$/;

/** Returns the text with probes, or null if no code has changed. Throws SyntaxError if it cannot be parsed. */
export function instrument(given: string, { name, changedLineAt, addProbe }: Instrumenting): string | null {
  const text = given.replace(/^\uFEFF/, "");
  const bytes = Buffer.from(text);
  const starts = [0];
  for (let at = bytes.indexOf(10); at >= 0; at = bytes.indexOf(10, at + 1)) starts.push(at + 1);
  const lineOf = bytesToLines(starts, bytes.length);
  const mayHideReflect = /\bReflect\b(?!\.)/.test(text);
  const callFor = (lines: Lines): string => probeCall(addProbe([...lines]), mayHideReflect);
  // Insertions at the same offset keep their order in this list: an outer node opens first and closes last.
  const insertions: Insertion[] = [];

  /** Adds the line of this byte to `owner`, if that line has changed. */
  const note = (offset: number, owner: Lines | null): void => {
    const changed = owner === null ? undefined : changedLineAt(lineOf[offset]!, offset - starts[lineOf[offset]!]!);
    if (changed !== undefined) owner?.add(changed);
  };

  /** Visits a statement or a branch, and gives it a probe if it has changed lines. It also inherits those of `cause`. */
  const probe = (node: Node, form: Form, cause: Lines = new Set()): void => {
    const [lines, position, last] = [new Set(cause), insertions.length, node.span.end - 2];
    visit(node, lines);
    // A closing bracket counts if nothing else in the node has changed, because it may be the only neighbour of removed
    // code. A semicolon at the start of a line does not, because that line holds the next statement.
    const isUnchanged = lines.size === 0 && insertions.length === position && node.type !== "BlockStatement";
    if (isUnchanged && bytes.toString("utf8", starts[lineOf[last]!], last + 1).trim() !== ";") note(last, lines);
    if (lines.size === 0) return;
    const [before, after] = form(callFor(lines));
    insertions.splice(position, 0, [node.span.start - 1, before]);
    if (after !== "") insertions.push([node.span.end - 1, after]);
  };

  /** Visits the branches that a condition selects. `owner` has the lines of the code around them. */
  const choose = (node: Node, form: Form, owner: Lines | null): void => {
    const cause: Lines = new Set();
    visit(node["test"], cause);
    for (const line of cause) owner?.add(line);
    for (const arm of [node["consequent"], node["alternate"]] as (Node | null)[]) {
      if (arm) branch(arm, form, cause);
      else if (cause.size > 0) insertions.push([node.span.end - 1, ` else ${callFor(cause)};`]);
    }
  };

  // A function is not wrapped, because it would lose the name that it gets from its place. Its body has probes.
  const branch = (node: Node, form: Form, cause?: Lines): void =>
    isFunction(node) ? visit(node, null) : probe(node, form, cause);

  /** Visits a `case`, `default` or `catch`. Its heading counts as executed only if the clause is entered. */
  const enter = (node: Node): void => {
    const heading: Lines = new Set();
    note(node.span.start - 1, heading);
    visit(node["test"] ?? node["param"], heading);
    const block = node["body"] as Node | undefined;
    const stmts = (block?.["stmts"] ?? node["consequent"]) as Node[];
    const start = block?.span.start ?? (stmts[0]?.span.start ?? node.span.end) - 1;
    if (heading.size > 0) insertions.push([start, `${callFor(heading)};`]);
    visit({ stmts }, null);
  };

  /** `isQuoted` is true inside an expression that V8 may print in an error message, which a probe would change. */
  const visit = (value: unknown, owner: Lines | null, isQuoted = false): void => {
    if (typeof value !== "object" || value === null) return;
    const node = value as Node;
    const { type = "" } = node;
    if (node["declare"] === true || /^Ts(?:Interface|TypeAlias)Declaration$/.test(type)) return;
    const isClause = type === "SwitchCase" || type === "CatchClause";
    if (type !== "" && !isClause && !("stmts" in node) && node.span !== undefined) note(node.span.start - 1, owner);
    if (type === "TemplateElement")
      for (const start of starts.slice(lineOf[node.span.start - 1]! + 1, lineOf[node.span.end - 1]! + 1))
        note(start, owner);
    const isIf = type === "IfStatement";
    if (isIf || type === "ConditionalExpression") choose(node, isIf ? AS_BLOCK : AS_VALUE, owner);
    else if (isClause) enter(node);
    else visitChildren(type === "OptionalChainingExpression" ? withOptionalArguments(node) : node, owner, isQuoted);
  };

  const visitChildren = (node: Node, owner: Lines | null, isInQuoted: boolean): void => {
    const { type = "" } = node;
    for (const [key, child] of Object.entries(node)) {
      if (TYPES.test(key) || typeof child !== "object" || child === null) continue;
      const isQuoted = isQuotedChild(node, key) || (isInQuoted && key !== "arguments" && key !== "body");
      if (Array.isArray(child))
        for (const each of child) {
          if (isStatement(each)) probe(each, IN_LIST);
          // Declarations, the members of a class and parameters are not executed together with the code around them.
          else visit(each, /^(?:params|stmts)$/.test(key) || type.startsWith("Class") ? null : owner, isQuoted);
        }
      else if (key === "body" && LOOP.test(type)) probe(child as Node, AS_BLOCK);
      else if (!isOptionalValue(node, key)) visit(child, owner, isQuoted);
      else if (isQuoted) visit(child, null, true);
      else branch(child as Node, AS_VALUE);
    }
  };

  const program = parse(text, name);
  visit(program, null);
  if (insertions.length === 0) return null;
  // This probe has no lines. It shows that the file was loaded, even through a computed path.
  insertions.push([(program["body"] as Node[]).at(-1)!.span.end - 1, `;${callFor(new Set())};`]);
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

function isFunction(node: Node): boolean {
  return PARENTHESES_OR_CAST.test(node.type!) ? isFunction(node["expression"] as Node) : FUNCTION.test(node.type!);
}

/** True if this child is an expression that is not evaluated each time that its parent is. */
function isOptionalValue(parent: Node, key: string): boolean {
  const { type = "" } = parent;
  if (key === "right") return SHORT_CIRCUIT.test(String(parent["operator"])) || type === "AssignmentPattern";
  if (key === "value") return /^(?:Class|Private|AssignmentPattern)Property$/.test(type);
  if (key === "body") return type === "ArrowFunctionExpression" && !("stmts" in (parent[key] as Node));
  return key === "update" || (key === "expression" && parent["isOptional"] === true);
}

/** Marks the arguments of a call in an optional chain, such as `a?.b(c)`, for `isOptionalValue`. */
function withOptionalArguments(chain: Node): Node {
  const base = chain["base"] as Node;
  const given = base["arguments"] as object[] | undefined;
  return given ? { ...base, arguments: given.map((each) => ({ ...each, isOptional: true })) } : base;
}

/** True if this child is called, iterated or destructured. V8 then quotes it, as in "(a ?? b).c is not a function". */
function isQuotedChild(parent: Node, key: string): boolean {
  const isSpreadInList = parent["spread"] && parent.type !== "SpreadElement";
  if (key === "callee" || key === "tag" || isSpreadInList || parent["delegate"]) return true;
  const target = (parent["id"] ?? parent["left"]) as Node | undefined;
  const isTakenApart = parent.type === "ForOfStatement" || /^(?:Array|Object)Pattern$/.test(target?.type ?? "");
  return isTakenApart && (key === "init" || key === "right");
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
  // CommonJS allows `return` outside of a function.
  for (const isModule of ["unknown", "commonjs"]) {
    try {
      return parseSync(text, { ...syntax, decorators: true, isModule });
    } catch {}
  }
  throw new SyntaxError(`${name} cannot be parsed.`);
}

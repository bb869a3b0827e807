/** The syntax nodes that coverage does not count. */

/** The fields of an ESTree syntax node that this module reads. */
export type SyntaxNode = {
  readonly type: string;
  readonly name?: string;
  readonly id?: SyntaxNode | null;
  readonly init?: SyntaxNode | null;
  readonly callee?: SyntaxNode;
  readonly left?: SyntaxNode;
  readonly right?: SyntaxNode;
  readonly expression?: SyntaxNode;
  readonly arguments?: readonly SyntaxNode[];
  readonly properties?: readonly SyntaxNode[];
};

export type Ignore = (
  node: SyntaxNode,
  kind: "function" | "statement" | "branch",
) => boolean | "ignore-this-and-nested-nodes";

const HELPER = /^(?:__export|__name|__decorateClass|_ts_decorate)\d*$/;

/**
 * Returns a filter that excludes compiler-generated code from coverage. Use it for one traversal of one script. esbuild
 * maps its own code to the nearest source, mostly a file's first line, where its counts would be credited to real code.
 */
export function makeIgnore(): Ignore {
  const wrappers = new Set<SyntaxNode>();
  return (node, kind) => {
    // Ignore default values. V8 has no counter for them, so they would count as taken whenever their function is
    // called.
    if (kind === "branch") return node.type === "AssignmentPattern";
    if (kind === "function") return wrappers.has(node);
    if (node.type === "ExpressionStatement")
      return isCallOf(node.expression?.right ?? node.expression, HELPER) && "ignore-this-and-nested-nodes";
    if (node.type !== "VariableDeclarator") return false;
    if (isEnum(node)) return "ignore-this-and-nested-nodes";
    // Compilers turn a class declaration, which does not count as a statement, into a variable with a class expression.
    if (node.init?.type === "ClassExpression") return true;
    if (isCallOf(node.init, /^__(commonJS|esm)$/)) {
      for (const method of node.init?.arguments?.[0]?.properties ?? []) wrappers.add(method);
      return true;
    }
    return /_exports\d*$/.test(node.id?.name ?? "") && node.init?.properties?.length === 0;
  };
}

/** Returns true for a compiled enum: `var E = ((E2) => { … })(E || {})`. A bundle inlines the enum's values instead. */
function isEnum({ id, init }: SyntaxNode): boolean {
  const name = init?.arguments?.[0]?.left?.name;
  return init?.callee?.type === "ArrowFunctionExpression" && name !== undefined && name === id?.name;
}

function isCallOf(node: SyntaxNode | null | undefined, callee: RegExp): boolean {
  return callee.test(node?.callee?.name ?? "");
}

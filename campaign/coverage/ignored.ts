/** The syntax nodes that coverage does not count. */

/** The fields of ESTree nodes that are read here. */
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
 * For one walk over one script. esbuild maps its own code to the nearest source, mostly to the first line of a file,
 * where it would lend its counts to a real statement or function.
 */
export function makeIgnore(): Ignore {
  const wrappers = new Set<SyntaxNode>();
  return (node, kind) => {
    // V8 has no counter for a default value, so it would count as taken whenever its function is called.
    if (kind === "branch") return node.type === "AssignmentPattern";
    if (kind === "function") return wrappers.has(node);
    if (node.type === "ExpressionStatement")
      return isCallOf(node.expression?.right ?? node.expression, HELPER) && "ignore-this-and-nested-nodes";
    if (node.type !== "VariableDeclarator") return false;
    if (isEnum(node)) return "ignore-this-and-nested-nodes";
    // What compilers make of a class declaration, which is not counted as a statement.
    if (node.init?.type === "ClassExpression") return true;
    if (isCallOf(node.init, /^__(commonJS|esm)$/)) {
      for (const method of node.init?.arguments?.[0]?.properties ?? []) wrappers.add(method);
      return true;
    }
    return /_exports\d*$/.test(node.id?.name ?? "") && node.init?.properties?.length === 0;
  };
}

/** `var E = ((E2) => { … })(E || {})`. A bundle has the values in its place. */
function isEnum({ id, init }: SyntaxNode): boolean {
  const name = init?.arguments?.[0]?.left?.name;
  return init?.callee?.type === "ArrowFunctionExpression" && name !== undefined && name === id?.name;
}

function isCallOf(node: SyntaxNode | null | undefined, callee: RegExp): boolean {
  return callee.test(node?.callee?.name ?? "");
}

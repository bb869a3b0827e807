/** The syntax tree of PlusCal, for both syntaxes. Source: L. Lamport, A PlusCal User's Manual. */
import { type Span, TlaError } from "../errors.ts";
import type { Node, PathStep, Unit } from "../syntax/ast.ts";

export type Name = { readonly name: string; readonly span: Span };
/** A PlusCal declaration: `x = e`, `x \in e` (`isChoice`), or a variable without an initial value. */
export type Declaration = Name & { readonly isChoice: boolean; readonly value: Node | undefined };
export type Label = Name & { readonly fairness: "+" | "-" | undefined };
export type Assignment = Name & { readonly path: readonly PathStep[]; readonly value: Node };
export type Block = readonly Statement[];

export type StatementShape =
  | { readonly kind: "assign"; readonly assignments: readonly Assignment[] }
  | { readonly kind: "if" | "while"; readonly test: Node; readonly blocks: readonly Block[] }
  | { readonly kind: "either"; readonly blocks: readonly Block[] }
  | { readonly kind: "with"; readonly bindings: readonly Declaration[]; readonly blocks: readonly Block[] }
  | { readonly kind: "await" | "print" | "assert"; readonly value: Node }
  | { readonly kind: "skip" | "return" }
  | { readonly kind: "goto"; readonly target: string }
  | { readonly kind: "call" | "macro"; readonly target: string; readonly args: readonly Node[] };
export type Statement = StatementShape & { readonly span: Span; readonly label?: Label | undefined };

/**
 * A macro, procedure or process, with its declarations and body. `main` is the body of an algorithm without processes.
 */
export type Routine = Name & {
  readonly kind: "macro" | "procedure" | "process" | "main";
  readonly params: readonly Declaration[];
  readonly variables: readonly Declaration[];
  readonly body: Block;
  /** A process's identifier, or its set of identifiers if `isSet`. Absent for other routines. */
  readonly id?: { readonly isSet: boolean; readonly value: Node };
  readonly fairness?: "wf" | "sf" | undefined;
};

export type Algorithm = {
  readonly span: Span;
  readonly isFair: boolean;
  readonly variables: readonly Declaration[];
  /** The definitions of the `define` section. `definitionsText` is their source text without comments. */
  readonly definitions: readonly Unit[];
  readonly definitionsText: string;
  readonly macros: readonly Routine[];
  /** The algorithm's procedures, followed by its processes or its main body. */
  readonly routines: readonly Routine[];
};

/** Every statement of a block, at any depth, in the order of the text. */
export function statementsOf(block: Block, found: Statement[] = []): Statement[] {
  for (const statement of block) {
    found.push(statement);
    if ("blocks" in statement) for (const inner of statement.blocks) statementsOf(inner, found);
  }
  return found;
}

export function labelsOf({ body }: Routine): Label[] {
  return statementsOf(body).flatMap(({ label }) => label ?? []);
}

/** Whether a step can end inside the statement: it is or contains a jump, or it contains a label. */
export function endsStep(statement: Statement): boolean {
  if (!("blocks" in statement)) return ["goto", "call", "return"].includes(statement.kind);
  return statement.blocks.some((block) => block.some((inner) => inner.label !== undefined || endsStep(inner)));
}

/**
 * True if the statement at `index` is an unlabelled `return` or `goto` right after a `call`, and so is part of the
 * call's step.
 */
export function continuesCall(block: Block, index: number): boolean {
  const { kind, label } = block[index] ?? {};
  return block[index - 1]?.kind === "call" && label === undefined && (kind === "return" || kind === "goto");
}

export function isEndless(statement: Statement): boolean {
  return statement.kind === "while" && statement.test.kind === "boolean" && statement.test.value;
}

export function findCallee(routines: readonly Routine[], call: Statement & { kind: "call" | "macro" }): Routine {
  const kind = call.kind === "call" ? "procedure" : "macro";
  const callee = routines.find((routine) => routine.kind === kind && routine.name === call.target);
  if (callee === undefined)
    return refuse(call, `there is no ${kind} ${call.target} (write "call" before a procedure, and not before a macro)`);
  const count = callee.params.length;
  if (count !== call.args.length)
    refuse(
      call,
      `the ${kind} ${callee.name} takes ${count} argument${count === 1 ? "" : "s"}, found ${call.args.length}`,
    );
  return callee;
}

export function refuse({ span }: { readonly span: Span }, message: string): never {
  throw new TlaError("syntax", message, span);
}

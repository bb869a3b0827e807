/**
 * Enforces PlusCal's rules for labels. A missing label is an error, unless the language or an option says to add it.
 */
import {
  type Algorithm,
  type Block,
  continuesCall,
  endsStep,
  labelsOf,
  type Routine,
  refuse,
  type Statement,
  statementsOf,
} from "./ast.ts";
import type { Options } from "./options.ts";

type Context = {
  readonly routine: Routine;
  /** Generates the name of a new label. Undefined if missing labels are errors instead. */
  readonly newName: (() => string) | undefined;
  readonly isInWith: boolean;
};

export function placeLabels(algorithm: Algorithm, options: Options): Algorithm {
  const taken = new Set(algorithm.routines.flatMap(labelsOf).map(({ name }) => name));
  const isAdding = options.addsLabels || (taken.size === 0 && algorithm.routines.at(-1)!.kind === "main");
  let count = 0;
  const newName = (): string => {
    do count++;
    while (taken.has(options.labelRoot + count));
    return options.labelRoot + count;
  };
  const routines = algorithm.routines.map((routine) => {
    const context = { routine, newName: isAdding ? newName : undefined, isInWith: false };
    return { ...routine, body: place(context, routine.body, new Set()) };
  });
  return { ...algorithm, routines };
}

/**
 * Checks the labels of a block, and returns it with missing labels added. It updates `assigned`, the variables that the
 * current step has assigned so far.
 */
function place(context: Context, written: Block, assigned: Set<string>): Block {
  const block = [...written];
  for (const [i, statement] of written.entries()) {
    let { label } = statement;
    if (label !== undefined && context.isInWith) refuse(label, 'a "with" statement cannot contain a label');
    const reason = label === undefined ? whyLabelled(context, block, i, assigned) : undefined;
    if (reason !== undefined) {
      if (context.isInWith) refuse(statement, `this statement needs a label, which "with" cannot contain: ${reason}`);
      const name = context.newName?.() ?? refuse(statement, `this statement needs a label: ${reason}`);
      label = { name, span: statement.span, fairness: undefined };
    }
    if (label !== undefined) assigned.clear();
    if (!("blocks" in statement)) {
      for (const name of assignedBy(context.routine, statement)) assigned.add(name);
      block[i] = { ...statement, label };
      continue;
    }
    const inner = { ...context, isInWith: context.isInWith || statement.kind === "with" };
    const branches = statement.blocks.map(() => new Set(assigned));
    const blocks = statement.blocks.map((branch, at) => place(inner, branch, branches[at]!));
    if (statement.kind !== "while") for (const branch of branches) for (const name of branch) assigned.add(name);
    block[i] = { ...statement, label, blocks };
  }
  return block;
}

function whyLabelled({ routine }: Context, block: Block, i: number, assigned: ReadonlySet<string>): string | undefined {
  const previous = block[i - 1];
  const statement = block[i]!;
  if (statement === routine.body[0]) return `it is the first of ${routine.name}`;
  if (statement.kind === "while") return 'it is a "while"';
  if (previous !== undefined && previous.kind !== "while" && endsStep(previous)) {
    if (continuesCall(block, i)) return undefined;
    const contents = "blocks" in previous ? ", which contains a label, call, return or goto" : "";
    return `it follows the "${previous.kind}" of line ${previous.span.line}${contents}`;
  }
  const parts = statement.kind === "with" ? statementsOf([statement]) : [statement];
  const again = parts.flatMap((part) => assignedBy(routine, part)).find((name) => assigned.has(name));
  return again === undefined ? undefined : `it assigns to ${again} a second time in one step`;
}

/**
 * Returns the variables that a statement assigns. A return and a recursive call assign all parameters and variables of
 * their procedure.
 */
function assignedBy(routine: Routine, statement: Statement): string[] {
  if (statement.kind === "assign") return statement.assignments.map(({ name }) => name);
  const setsAll = statement.kind === "return" || (statement.kind === "call" && statement.target === routine.name);
  return setsAll && routine.kind === "procedure"
    ? [...routine.params, ...routine.variables].map(({ name }) => name)
    : [];
}

/**
 * Translates PlusCal statements to one TLA+ action per label. Each action covers the statements from its label to the
 * next.
 */
import type { Span } from "../errors.ts";
import type { ExceptUpdate, Node } from "../syntax/ast.ts";
import {
  type Block,
  continuesCall,
  type Declaration,
  endsStep,
  findCallee,
  isEndless,
  type Label,
  type Routine,
  refuse,
  type Statement,
} from "./ast.ts";
import { localsOf, type Names, type Variable } from "./names.ts";
import { apply, definition, plainName, quote, rewrite, tla } from "./nodes.ts";

export type Context = {
  readonly names: Names;
  readonly routines: readonly Routine[];
  /** The names of all TLA+ variables of the translation. */
  readonly variables: readonly string[];
  readonly hasPc: boolean;
  readonly routine: Routine;
  /** The expression for the executing process's identifier. Undefined in an algorithm without processes. */
  readonly self: Node | undefined;
};
export type LabelAction = { readonly label: Label; readonly body: Node };

/** One control-flow path through a PlusCal step: its conjuncts so far, and the variables that they assign. */
type Path = { readonly items: Node[]; readonly assigned: Set<string> };
type Update = ExceptUpdate & { readonly variable: Variable; readonly span: Span };
/** The label to jump to at the end of a block. Undefined if the same step continues after the block. */
type Exit = string | undefined;

export const DEFAULT_VALUE = "defaultInitValue";

export function actionsOf(c: Context): LabelAction[] {
  const actions: LabelAction[] = [];
  const visit = (block: Block, exit: Exit): void => {
    for (const [i, statement] of block.entries()) {
      const { label } = statement;
      if (label !== undefined) {
        const { span } = label;
        const path: Path = { items: [], assigned: new Set() };
        if (c.hasPc) path.items.push(tla(span)`${read(c, control(c, "pc"), span)} = ${quote(span, c.names.of(label))}`);
        follow(c, path, { block, from: i, exit, span }, label);
        actions.push({ label, body: close(path, c.variables, span) });
      }
      if ("blocks" in statement) for (const inner of statement.blocks) visit(inner, exitOf(c, block, i, exit));
    }
  };
  visit(c.routine.body, c.routine.kind === "procedure" ? "Error" : "Done");
  return actions;
}

/** Translates a PlusCal expression to TLA+. Variables in `assigned`, which this step has already set, are primed. */
export function expression<T>(c: Context, tree: T, assigned?: ReadonlySet<string>): T {
  return rewrite(tree, (node) => {
    const name = plainName(node);
    if (name === "self") return { ...(c.self ?? node), span: node.span };
    const variable = name === undefined ? undefined : c.names.variable(name, c.routine);
    return variable === undefined ? node : read(c, variable, node.span, assigned);
  });
}

export function initialValue({ value, span }: Declaration): Node {
  return value ?? apply(span, DEFAULT_VALUE);
}

function control(c: Context, name: "pc" | "stack"): Variable {
  return { name, isPerProcess: c.self !== undefined };
}

function read(c: Context, { name, isPerProcess }: Variable, span: Span, assigned?: ReadonlySet<string>): Node {
  const whole = assigned?.has(name) ? tla(span)`${name}'` : apply(span, name);
  return isPerProcess ? tla(span)`${whole}[${c.self!}]` : whole;
}

/**
 * Returns the label at which control continues after statement `i` or its inner blocks. Undefined if the next statement
 * has no label.
 */
function exitOf(c: Context, block: Block, i: number, exit: Exit): Exit {
  const next = block[i]!.kind === "while" ? block[i] : block[i + 1];
  return next === undefined ? exit : next.label && c.names.of(next.label);
}

/** Returns the conjunction for a path, with UNCHANGED for each of `variables` that the path does not assign. */
function close({ items, assigned }: Path, variables: readonly string[], span: Span): Node {
  const rest = variables.filter((name) => !assigned.has(name)).map((name) => apply(span, name));
  if (rest.length > 0)
    items.push(tla(span)`UNCHANGED ${rest.length === 1 ? rest[0]! : { kind: "tuple", items: rest, span }}`);
  return { kind: "and", items: items.length === 0 ? [tla(span)`TRUE`] : items, span };
}

type Stretch = { readonly block: Block; readonly from: number; readonly exit: Exit; readonly span: Span };

/**
 * Translates statements onto `path` until the step or the block ends. `start` is the step's own label, which does not
 * end it.
 */
function follow(c: Context, path: Path, stretch: Stretch, start?: Label): void {
  const { block, from, exit, span } = stretch;
  let next = exit;
  for (let i = from; i < block.length; i++) {
    const statement = block[i]!;
    if (statement.label !== undefined && statement.label !== start) {
      next = c.names.of(statement.label);
      break;
    }
    const isLast = statement.kind === "while" || endsStep(statement);
    const after = isLast ? exitOf(c, block, i, exit) : undefined;
    if ("blocks" in statement) {
      const branches = statement.blocks.map((inner) => ({ block: inner, from: 0, exit: after, span: statement.span }));
      if (isEndless(statement)) follow(c, path, branches[0]!);
      else
        branch(c, path, statement, statement.kind === "while" ? [...branches, { ...stretch, from: i + 1 }] : branches);
    } else if (statement.kind === "call")
      call(c, path, statement, continuesCall(block, i + 1) ? block[i + 1]! : after!);
    else simple(c, path, statement);
    if (isLast) return;
  }
  if (next !== undefined) jump(c, path, quote(span, next));
}

function branch(c: Context, path: Path, statement: Statement, stretches: readonly Stretch[]): void {
  const { span } = statement;
  const paths = stretches.map((stretch) => {
    const inner: Path = { items: [], assigned: new Set(path.assigned) };
    follow(c, inner, stretch);
    return inner;
  });
  const assigned = c.variables.filter((name) => paths.some((inner) => inner.assigned.has(name)));
  const items = paths.map((inner) => close(inner, assigned, span));
  const bind = (body: Node, binding: Declaration): Node => {
    const value = expression(c, binding.value!, path.assigned);
    if (!binding.isChoice) return { kind: "let", units: [definition(binding.name, value)], body, span };
    return {
      kind: "exists",
      bounds: [{ patterns: [{ names: [binding.name], isTuple: false }], set: value }],
      body,
      span,
    };
  };
  if (statement.kind === "with") path.items.push(statement.bindings.reduceRight(bind, items[0]!));
  else if ("test" in statement)
    path.items.push(tla(span)`IF ${expression(c, statement.test, path.assigned)} THEN ${items[0]!} ELSE ${items[1]!}`);
  else path.items.push({ kind: "or", items, span });
  for (const name of assigned) path.assigned.add(name);
}

function simple(c: Context, path: Path, statement: Statement): void {
  const { span } = statement;
  if ("value" in statement) {
    const value = expression(c, statement.value, path.assigned);
    const message = quote(span, `Failure of assertion at line ${span.line}, column ${span.column}.`);
    if (statement.kind === "assert") path.items.push(apply(statement.value.span, "Assert", value, message));
    else path.items.push(statement.kind === "print" ? apply(span, "PrintT", value) : value);
  } else if (statement.kind === "assign") {
    const updates = expression(c, statement.assignments, path.assigned).map((each) => ({
      ...each,
      variable:
        c.names.variable(each.name, c.routine) ??
        refuse(each, `${each.name} cannot be assigned: it is not a variable of the algorithm`),
    }));
    assign(c, path, updates);
  } else if (statement.kind === "goto") jump(c, path, destination(c, statement));
  else if (statement.kind === "return") {
    jump(c, path, destination(c, statement));
    const stack = control(c, "stack");
    assign(c, path, [...restore(c, localsOf(c.routine), span), set(stack, tla(span)`Tail(${read(c, stack, span)})`)]);
  }
}

/** Returns the expression for the value of `pc` after a `goto` or a `return`. */
function destination(c: Context, statement: Statement): Node {
  const { span } = statement;
  if (statement.kind !== "goto")
    return c.routine.kind === "procedure"
      ? saved(c, "pc", span)
      : refuse(statement, '"return" is allowed only in a procedure; a process ends with "goto Done"');
  const { target } = statement;
  const label = target === "Done" || target === "Error" ? target : c.names.label(target, c.routine);
  return quote(span, label ?? refuse(statement, `there is no label ${target} in ${c.routine.name}`));
}

function saved(c: Context, field: string, span: Span): Node {
  return { kind: "field", record: tla(span)`Head(${read(c, control(c, "stack"), span)})`, field, span };
}

function restore(c: Context, locals: readonly Declaration[], span: Span): Update[] {
  return locals.map((local) => set(c.names.variable(local.name, c.routine)!, saved(c, c.names.of(local), span)));
}

/**
 * Translates a procedure call. `next` is the label to return to, or the `goto` or `return` statement that follows the
 * call.
 */
function call(
  c: Context,
  path: Path,
  statement: Statement & { kind: "call" | "macro" },
  next: string | Statement,
): void {
  const { span } = statement;
  const callee = findCallee(c.routines, statement);
  const variableOf = ({ name }: Declaration): Variable => c.names.variable(name, callee)!;
  const args = expression(c, statement.args, path.assigned);
  const updates = callee.params.map((param, i) => set(variableOf(param), args[i]!));
  const isTail = typeof next !== "string" && next.kind === "return";
  if (!isTail || callee !== c.routine) {
    const fields = [
      { name: "procedure", value: quote(span, c.names.of(callee)) },
      { name: "pc", value: typeof next === "string" ? quote(span, next) : destination(c, next) },
      ...[...callee.variables, ...callee.params]
        .map(variableOf)
        .map((each) => ({ name: each.name, value: read(c, each, span) })),
    ];
    const stack = read(c, control(c, "stack"), span);
    const below = isTail ? tla(span)`Tail(${stack})` : stack;
    updates.push(set(control(c, "stack"), tla(span)`<<${{ kind: "record", fields, span }}>> \o ${below}`));
    // Not a bug: as in official translations, a tail call restores the caller's variables but not its parameters.
    if (isTail) updates.push(...restore(c, c.routine.variables, span));
  }
  assign(c, path, updates);
  for (const local of callee.variables)
    assign(c, path, [
      set(variableOf(local), expression({ ...c, routine: callee }, initialValue(local), path.assigned)),
    ]);
  jump(c, path, quote(span, c.names.of(callee.body[0]!.label!)));
}

function set(variable: Variable, value: Node): Update {
  return { variable, path: [], value, span: value.span };
}

function jump(c: Context, path: Path, label: Node): void {
  if (c.hasPc) assign(c, path, [set(control(c, "pc"), label)]);
}

/** Translates simultaneous assignments. Assignments to parts of the same variable are merged into one EXCEPT. */
function assign(c: Context, path: Path, all: readonly Update[]): void {
  for (const name of new Set(all.map(({ variable }) => variable.name))) {
    const own = all.filter(({ variable }) => variable.name === name);
    const { variable, span, value } = own[0]!;
    if (path.assigned.has(name) || (own.length > 1 && own.some((update) => update.path.length === 0)))
      refuse(own.at(-1)!, `${name} is assigned twice in one step`);
    const prefix = variable.isPerProcess ? [{ kind: "index", index: c.self! } as const] : [];
    const updates = own.map((update) => ({ path: [...prefix, ...update.path], value: update.value }));
    const whole: Node =
      updates[0]!.path.length === 0 ? value : { kind: "except", fcn: apply(span, name), updates, span };
    path.items.push(tla(span)`${name}' = ${whole}`);
    path.assigned.add(name);
  }
}

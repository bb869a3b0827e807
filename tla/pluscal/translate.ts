/**
 * Translates a PlusCal algorithm to TLA+: declarations, Init, the actions, Next, Spec with its fairness, and
 * Termination.
 */
import type { Span } from "../errors.ts";
import type { Node, Unit } from "../syntax/ast.ts";
import { mentions } from "../syntax/walk.ts";
import { actionsOf, type Context, DEFAULT_VALUE, expression, initialValue } from "./actions.ts";
import {
  type Algorithm,
  type Declaration,
  endsStep,
  findCallee,
  isEndless,
  labelsOf,
  type Name,
  type Routine,
  refuse,
  statementsOf,
} from "./ast.ts";
import { placeLabels } from "./labels.ts";
import { expandMacros } from "./macros.ts";
import { chooseNames, localsOf } from "./names.ts";
import { apply, definition, junction, quote, tla } from "./nodes.ts";
import type { Options } from "./options.ts";

/** The PlusCal label, procedure and processes from which an action of the translation was generated. */
export type StepOrigin = {
  readonly action: string;
  readonly label: Name;
  readonly procedure: string | undefined;
  /** The processes that may take this step, each with the set of its identifiers. */
  readonly processes: readonly { readonly name: string; readonly ids: Node }[];
};
export type Translation = {
  readonly units: readonly Unit[];
  readonly origins: readonly StepOrigin[];
  /** Messages about the names that the translator changed and the labels that it added. */
  readonly remarks: readonly string[];
};

/**
 * Limit on the number of labels times the number of variables. A translation grows with that product, because each
 * action mentions every variable.
 */
const LABELS_TIMES_VARIABLES_MAX = 1_000_000;

/** Translates an algorithm to TLA+ definitions. Throws TlaError (syntax) if the algorithm breaks a rule of PlusCal. */
export function translate(written: Algorithm, options: Options): Translation {
  const algorithm = placeLabels(expandMacros(written), options);
  const { span, routines } = algorithm;
  const names = chooseNames(algorithm);
  const processes = routines.filter(({ kind }) => kind === "process");
  const hasStack = routines[0]!.kind === "procedure";
  const hasPc = options.keepsPc === true || hasStack || !routines.every(isOneLoop);
  const globals = [...(hasPc ? ["pc"] : []), ...algorithm.variables.map(names.of), ...(hasStack ? ["stack"] : [])];
  const reserved = algorithm.variables.find(({ name }) => (hasPc && name === "pc") || (hasStack && name === "stack"));
  if (reserved !== undefined) refuse(reserved, `the translation needs the name ${reserved.name}; rename this variable`);
  const locals = routines.flatMap(localsOf).map(names.of);
  const variables = [...globals, ...locals];
  const labels = routines.flatMap(labelsOf);
  if (variables.length === 0) return translate(written, { ...options, keepsPc: true });
  if (labels.length * variables.length > LABELS_TIMES_VARIABLES_MAX)
    refuse(
      algorithm,
      `the number of labels times that of variables exceeds the limit of ${LABELS_TIMES_VARIABLES_MAX}`,
    );
  const contexts = routines.map((routine): Context => {
    const self = routine.id?.isSet === false ? routine.id.value : apply(routine.span, "self");
    return { names, routines, variables, hasPc, routine, self: processes.length === 0 ? undefined : self };
  });
  const units = declarations(algorithm, globals, locals);
  units.push(definition("vars", { kind: "tuple", items: variables.map((name) => apply(span, name)), span }));
  if (processes.length > 0)
    units.push(
      definition(
        "ProcSet",
        processes.map(idsOf).reduce((all, ids) => tla(ids.span)`${all} \cup ${ids}`),
      ),
    );
  units.push(definition("Init", { kind: "and", items: initialConjuncts(algorithm, contexts, options), span }));
  const origins: StepOrigin[] = [];
  const steps = contexts.flatMap((c) => defineSteps(c, units, origins));
  const isDone = processes.length === 0 ? tla(span)`pc = "Done"` : tla(span)`\A self \in ProcSet : pc[self] = "Done"`;
  const hasEnd = hasPc && (options.hasDoneDisjunct === true || canTerminate(routines));
  if (hasEnd && options.hasDoneDisjunct !== false) {
    units.push(definition("Terminating", tla(span)`${isDone} /\ UNCHANGED vars`));
    steps.push(apply(span, "Terminating"));
  }
  units.push(definition("Next", junction(span, "or", steps)));
  const items = [apply(span, "Init"), tla(span)`[][Next]_vars`, ...fairnessConjuncts(algorithm, contexts, options)];
  units.push(definition("Spec", { kind: "and", items, span }));
  if (hasEnd) units.push(definition("Termination", tla(span)`<>${isDone}`));
  const own = new Set(written.routines.flatMap(labelsOf));
  const added = labels
    .filter((label) => !own.has(label))
    .map((label) => `${label.name} is added in line ${label.span.line}`);
  return { units, origins, remarks: [...names.changes, ...added] };
}

/**
 * True if a routine's body is a single endless loop with one label. Control never leaves that label, so it needs no
 * `pc`.
 */
function isOneLoop(routine: Routine): boolean {
  const [first] = routine.body;
  return (
    isEndless(first!) && !endsStep(first!) && labelsOf(routine).length === 1 && first!.label!.fairness === undefined
  );
}

function canTerminate(routines: readonly Routine[]): boolean {
  const jumps = routines.flatMap(({ body }) => statementsOf(body)).filter((statement) => statement.kind === "goto");
  if (jumps.some(({ target }) => target === "Done")) return true;
  return !routines.some(({ kind, body }) => kind !== "procedure" && isEndless(body[0]!));
}

function idsOf({ id, span }: Routine): Node {
  return id!.isSet ? id!.value : tla(span)`{${id!.value}}`;
}

/**
 * Returns the declarations and the `define` section. Local variables are declared after that section, so that it sees
 * only the globals.
 */
function declarations(algorithm: Algorithm, globals: string[], locals: string[]): Unit[] {
  const { span, definitions, variables, routines } = algorithm;
  const declare = (names: string[]): Unit[] => (names.length === 0 ? [] : [{ kind: "variables", names, span }]);
  const units =
    definitions.length === 0
      ? declare([...globals, ...locals])
      : [...declare(globals), ...definitions, ...declare(locals)];
  if ([...variables, ...routines.flatMap(localsOf)].some(({ value }) => value === undefined))
    units.unshift({ kind: "constants", params: [{ name: DEFAULT_VALUE, arity: 0 }], span });
  return units;
}

function initialConjuncts({ span, variables }: Algorithm, contexts: readonly Context[], options: Options): Node[] {
  const items = [
    ...variables.map((variable) => initially(variable, initialValue(variable), undefined)),
    ...contexts.flatMap((c) =>
      localsOf(c.routine).map((local) => {
        const ids = selvesOf(c);
        const self = options.choosesSelf && local.isChoice && ids ? tla(span)`CHOOSE self \in ${ids} : TRUE` : c.self;
        return initially({ ...local, name: c.names.of(local) }, expression({ ...c, self }, initialValue(local)), ids);
      }),
    ),
  ];
  const { names, routines, hasPc, self } = contexts[0]!;
  const control = (name: string, value: Node): Node =>
    initially({ name, span, isChoice: false }, value, self && apply(span, "ProcSet"));
  if (routines[0]!.kind === "procedure") items.push(control("stack", tla(span)`<<>>`));
  if (!hasPc) return items;
  const starters = routines.filter(({ kind }) => kind !== "procedure");
  const firstLabel = ({ body }: Routine): Node => quote(span, names.of(body[0]!.label!));
  if (starters.length === 1) return [...items, control("pc", firstLabel(starters[0]!))];
  const arms = starters.map((each) => ({
    guard: apply(each.span, each.id!.isSet ? "\\in" : "=", apply(each.span, "self"), each.id!.value),
    value: firstLabel(each),
  }));
  return [...items, control("pc", { kind: "case", arms, other: undefined, span })];
}

function initially({ name, span, isChoice }: Omit<Declaration, "value">, value: Node, ids: Node | undefined): Node {
  const at = tla(span);
  if (ids === undefined) return isChoice ? at`${name} \in ${value}` : at`${name} = ${value}`;
  if (!isChoice) return at`${name} = [self \in ${ids} |-> ${value}]`;
  if (!mentions(value, "self")) return at`${name} \in [${ids} -> ${value}]`;
  return at`${name} \in [${ids} -> UNION {${value} : self \in ${ids}}] /\ \A self \in ${ids} : ${name}[self] \in ${value}`;
}

/**
 * Returns the set over which the parameter `self` of a routine's actions ranges. Undefined if they have no such
 * parameter.
 */
function selvesOf({ routine: { id, span }, self }: Context): Node | undefined {
  if (id !== undefined) return id.isSet ? id.value : undefined;
  return self && apply(span, "ProcSet");
}

/** Returns the call of a label's or routine's action, with `self` as its argument if it takes one. */
function take(c: Context, action: Name): Node {
  return apply(action.span, c.names.of(action), ...(selvesOf(c) === undefined ? [] : [c.self!]));
}

/** Appends a routine's actions to `units`, and returns the routine's disjuncts of Next. */
function defineSteps(c: Context, units: Unit[], origins: StepOrigin[]): Node[] {
  const { routine, names } = c;
  const ids = selvesOf(c);
  const procedure = routine.kind === "procedure" ? routine.name : undefined;
  const processes = (procedure === undefined ? [routine] : c.routines)
    .filter(({ kind }) => kind === "process")
    .map((each) => ({ name: each.name, ids: idsOf(each) }));
  const name = routine.kind === "main" ? "Next" : names.of(routine);
  const steps = actionsOf(c).map(({ label, body }) => {
    origins.push({ action: c.hasPc ? names.of(label) : name, label, procedure, processes });
    if (!c.hasPc) return body;
    units.push(definition(names.of(label), body, ids !== undefined));
    return take(c, label);
  });
  if (routine.kind === "main") return steps;
  units.push({ ...definition(name, junction(routine.span, "or", steps), ids !== undefined), span: routine.span });
  return [ids === undefined ? take(c, routine) : tla(routine.span)`\E self \in ${ids} : ${take(c, routine)}`];
}

function fairnessConjuncts({ span, isFair }: Algorithm, contexts: readonly Context[], { fairness }: Options): Node[] {
  if (fairness === "nof") return [];
  const isWhole = isFair || fairness === "wfNext" || (fairness !== undefined && contexts[0]!.self === undefined);
  const items = isWhole ? [fair(span, false, apply(span, "Next"))] : [];
  for (const c of contexts) {
    const { routine } = c;
    const level = routine.fairness ?? fairness;
    if (routine.kind !== "process" || level === undefined || level === "wfNext") continue;
    const reached = new Set([routine]);
    for (const { body } of reached)
      for (const statement of statementsOf(body))
        if (statement.kind === "call") reached.add(findCallee(c.routines, statement));
    const parts = [...reached].flatMap((each) => fairnessOf({ ...c, routine: each }, level === "sf"));
    const all = junction(routine.span, "and", parts);
    items.push(routine.id!.isSet ? tla(routine.span)`\A self \in ${routine.id!.value} : ${all}` : all);
  }
  return items;
}

/**
 * Returns a routine's fairness conditions. A label with `-` is exempt from its process's fairness, and one with `+` is
 * strongly fair.
 */
function fairnessOf(c: Context, isStrong: boolean): Node[] {
  const { routine, self } = c;
  const { span } = routine;
  const [exempt, strong] = ["-", "+"].map((sign) => labelsOf(routine).filter(({ fairness }) => fairness === sign));
  const items = exempt!.map((label) => quote(span, c.names.of(label)));
  let action = take(c, routine);
  if (items.length === 1) action = tla(span)`pc[${self!}] # ${items[0]!} /\ ${action}`;
  if (items.length > 1) action = tla(span)`pc[${self!}] \notin ${{ kind: "set", items, span }} /\ ${action}`;
  return [
    fair(span, isStrong, action),
    ...(isStrong ? [] : strong!.map((label) => fair(label.span, true, take(c, label)))),
  ];
}

function fair(span: Span, strong: boolean, action: Node): Node {
  return { kind: "fairness", strong, subscript: apply(span, "vars"), action, span };
}

/**
 * Chooses the TLA+ names for an algorithm's labels, routines and variables. PlusCal has scopes and the translation has
 * none, so clashing names are renamed. Users' invariants refer to these names, so they must match the official
 * translator's: `x_`, extended by letters of the enclosing routine's name.
 */
import { type Algorithm, type Declaration, labelsOf, type Name, type Routine, refuse } from "./ast.ts";

export type Variable = {
  readonly name: string;
  /** True if each process has its own copy, so that the TLA+ variable is a function of the process identifier. */
  readonly isPerProcess: boolean;
};
export type Names = {
  /** Returns the name that a label, routine or variable has in the translation. */
  readonly of: (declared: Name) => string;
  readonly variable: (name: string, routine: Routine | undefined) => Variable | undefined;
  readonly label: (name: string, routine: Routine) => string | undefined;
  /** A message for each label, routine or variable that was renamed. */
  readonly changes: readonly string[];
};
type Entry = { readonly declared: Name; readonly owner: Routine | undefined };

export function localsOf(routine: Routine): Declaration[] {
  return [...routine.params, ...routine.variables];
}

export function chooseNames({ variables, routines }: Algorithm): Names {
  const procedures = routines.filter(({ kind }) => kind === "procedure");
  const processes = routines.filter(({ kind }) => kind === "process");
  const inside = (owners: readonly Routine[], pick: (routine: Routine) => readonly Name[]): Entry[] =>
    owners.flatMap((owner) => pick(owner).map((declared) => ({ declared, owner })));
  const globals = byName(variables, "variable");
  const locals = new Map(routines.map((routine) => [routine, byName(localsOf(routine), "variable")]));
  const labels = new Map(routines.map((routine) => [routine, byName(labelsOf(routine), "label")]));
  const owners = new Map(inside(routines, localsOf).map(({ declared, owner }) => [declared.name, owner]));
  const outermost = [...byName(procedures, "procedure").values(), ...processes];
  const { chosen, changes } = distinguish(
    [...globals.keys(), "pc", ...(procedures.length > 0 ? ["stack"] : [])],
    [
      ...inside(routines, labelsOf),
      ...outermost.map((declared) => ({ declared, owner: undefined })),
      ...inside(processes, localsOf),
      ...inside(procedures, (procedure) => procedure.variables),
      ...inside(procedures, (procedure) => procedure.params),
    ],
  );
  const of = (declared: Name): string => chosen.get(declared) ?? declared.name;
  return {
    of,
    changes,
    variable: (name, routine) => {
      const isOwn = routine !== undefined && locals.get(routine)!.has(name);
      if (!isOwn && globals.has(name)) return { name, isPerProcess: false };
      // Fall back to another routine's variable: procedures and macros commonly use the variables of the process that
      // calls them.
      const owner = isOwn ? routine : owners.get(name);
      if (owner === undefined || routine === undefined) return undefined;
      return {
        name: isOwn ? of(locals.get(owner)!.get(name)!) : name,
        isPerProcess: owner.id?.isSet ?? processes.length > 0,
      };
    },
    label: (name, routine) => {
      const label = labels.get(routine)!.get(name);
      if (label !== undefined) return of(label);
      // A procedure may jump to a label of its caller.
      return routine.kind === "procedure" && [...labels.values()].some((others) => others.has(name)) ? name : undefined;
    },
  };
}

function byName(list: readonly Name[], what: string): Map<string, Name> {
  const found = new Map<string, Name>();
  for (const item of list) {
    const first = found.get(item.name);
    if (first !== undefined) refuse(item, `the ${what} ${item.name} is already declared in line ${first.span.line}`);
    if (what === "label" && ["Done", "Error"].includes(item.name))
      refuse(item, `${item.name} is reserved; choose another label`);
    found.set(item.name, item);
  }
  return found;
}

/**
 * Renames entries until all names are unique. Of entries with the same name, the last keeps it, unless the name is in
 * `fixed`.
 */
function distinguish(
  fixed: readonly string[],
  entries: readonly Entry[],
): { chosen: Map<Name, string>; changes: string[] } {
  const uses = new Map<string, number>();
  const use = (name: string, change: number): void => void uses.set(name, (uses.get(name) ?? 0) + change);
  for (const name of [...fixed, ...entries.map(({ declared }) => declared.name)]) use(name, 1);
  const chosen = new Map<Name, string>();
  const changes: string[] = [];
  for (const { declared, owner } of entries) {
    let { name } = declared;
    use(name, -1);
    const suffix = `_${owner === undefined || owner.kind === "main" ? "" : owner.name}`;
    for (let i = 0; (uses.get(name) ?? 0) > 0; i++) name += suffix[i] ?? "0";
    use(name, 1);
    chosen.set(declared, name);
    if (name !== declared.name)
      changes.push(`${declared.name} of ${owner?.name ?? "the algorithm"} is renamed to ${name}`);
  }
  return { chosen, changes };
}

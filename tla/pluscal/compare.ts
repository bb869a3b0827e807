/**
 * Compares two translations as syntax trees in a normal form. Checksums are not used: older translations have none, and
 * the normal form ignores exactly what differs between translators without changing the meaning.
 */
import type { Span } from "../errors.ts";
import type { Node, Unit } from "../syntax/ast.ts";
import { childrenOf, namesOf, unitNodes } from "../syntax/walk.ts";
import { DEFAULT_VALUE } from "./actions.ts";
import { junction, plainName, rewrite, tla } from "./nodes.ts";
import { onOneLine, unitOnOneLine } from "./print.ts";

export type NormalForm = ReadonlyMap<string, Unit>;

/** Whether these are there depends on the translator's version. A use of a missing one is an error of its own. */
const OPTIONAL = new Set(["Termination", "ProcSet", DEFAULT_VALUE]);

export function normalForm(units: readonly Unit[]): NormalForm {
  const form = new Map<string, Unit>();
  let terminating: Node | undefined;
  for (const unit of units) {
    if (unit.kind === "variables")
      for (const name of unit.names) form.set(`the variable ${name}`, { ...unit, names: [name] });
    else if (unit.kind !== "operator") form.set(namesOf(unit)[0] ?? unitOnOneLine(unit), rewrite(unit, simplify));
    else if (unit.name === "Terminating" && unit.params.length === 0) terminating = rewrite(unit.body, simplify);
    else {
      let body = rewrite(unit.body, (node) =>
        plainName(node) === "Terminating" ? (terminating ?? node) : simplify(node),
      );
      if (unit.name === "vars" && body.kind === "tuple") body = { ...body, items: sorted(body.items, onOneLine) };
      if (unit.name === "Next" && body.kind === "or") body = unordered(body, "or");
      if (unit.name === "Spec") body = unordered(body, "and");
      form.set(unit.name, { ...unit, body });
    }
  }
  return form;
}

/** The names whose definitions differ, or that only one side has. */
export function differences(a: NormalForm, b: NormalForm): string[] {
  return [...new Set([...a.keys(), ...b.keys()])].filter((name) => {
    const left = a.get(name);
    const right = b.get(name);
    return left === undefined || right === undefined
      ? !OPTIONAL.has(name)
      : unitOnOneLine(left) !== unitOnOneLine(right);
  });
}

/** For two forms without differences: the place in the second of each expression of the first. */
export function correspondence(from: NormalForm, to: NormalForm): Map<Span, Span> {
  const places = new Map<Span, Span>();
  const pair = (left: readonly Node[], right: readonly Node[]): void => {
    for (const [i, node] of left.entries()) {
      // An action as a whole keeps its place, which TLC's form of a counterexample shows.
      if (node.kind !== "and") places.set(node.span, right[i]!.span);
      pair(childrenOf(node), childrenOf(right[i]!));
    }
  };
  for (const [name, unit] of from) if (to.has(name)) pair(unitNodes(unit), unitNodes(to.get(name)!));
  return places;
}

function sorted<T>(items: readonly T[], keyOf: (item: T) => string): T[] {
  const keyed = items.map((item) => ({ item, key: keyOf(item) }));
  return keyed.sort((a, b) => Number(a.key > b.key) - Number(a.key < b.key)).map(({ item }) => item);
}

/** The sorted disjuncts of Next or conjuncts of Spec, each under a quantifier of its own. */
function unordered(whole: Node, kind: "and" | "or"): Node {
  const split = (node: Node): readonly Node[] => {
    if (node.kind === kind) return childrenOf(node).flatMap(split);
    if ((node.kind === "forall" && kind === "and") || (node.kind === "exists" && kind === "or"))
      return split(node.body).map((body) => ({ ...node, body }));
    if (node.kind !== "let" || node.units.length > 1) return [node];
    const [unit] = node.units;
    if (unit?.kind !== "operator" || unit.name !== "self") return [node];
    return split(rewrite(node.body, (inner) => (plainName(inner) === "self" ? unit.body : inner)));
  };
  const distinct = new Map(split(whole).map((node) => [onOneLine(node), node]));
  return junction(whole.span, kind, sorted([...distinct.values()], onOneLine));
}

function assignedName(node: Node): string | undefined {
  const left = node.kind === "apply" && node.name === "=" ? node.args[0] : undefined;
  return left?.kind === "prime" ? plainName(left.body) : undefined;
}

function simplify(node: Node): Node {
  const { span } = node;
  switch (node.kind) {
    case "and":
      return conjunction(span, node.items);
    case "or": {
      const items = node.items.flatMap((item) => (item.kind === "or" ? item.items : item));
      return junction(span, "or", items.every(isStep) ? sorted(items, onOneLine) : items);
    }
    case "unchanged":
      return node.body.kind === "tuple"
        ? conjunction(
            span,
            node.body.items.map((body) => ({ ...node, body })),
          )
        : node;
    case "record":
      return { ...node, fields: sorted(node.fields, ({ name }) => name) };
    case "if":
      return node.test.kind === "boolean" && node.test.value ? node.then : node;
    case "apply": {
      const [first, second] = node.args;
      // The message has the position of the assertion, which a new comment moves.
      if (node.name === "Assert" && second?.kind === "string") return { ...node, args: [first!] };
      const name = assignedName(node);
      return name !== undefined && name === plainName(second!) ? tla(span)`UNCHANGED ${name}` : node;
    }
    default:
      return node;
  }
}

function isStep(node: Node): boolean {
  return node.kind === "apply" && node.args.every((arg) => plainName(arg) === "self");
}

/** Only adjacent assignments are sorted: the position of a guard or an assertion decides what is evaluated. */
function conjunction(span: Span, parts: readonly Node[]): Node {
  const unchanged: Node[] = [];
  const runs: Node[][] = [[]];
  for (const item of parts.flatMap((part) => (part.kind === "and" ? part.items : part))) {
    if (item.kind === "unchanged") unchanged.push(item);
    else if (assignedName(item) !== undefined) runs.at(-1)!.push(item);
    else if (item.kind !== "boolean" || !item.value) runs.push([item], []);
  }
  const items = [
    ...runs.flatMap((run) => sorted(run, (item) => assignedName(item) ?? "")),
    ...sorted(unchanged, onOneLine),
  ];
  return items.length === 0 ? tla(span)`TRUE` : junction(span, "and", items);
}

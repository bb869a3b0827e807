/**
 * Compares two PlusCal translations as syntax trees in a normal form, which ignores differences between translators
 * that do not change the meaning. Checksums are not used, because older translations have none.
 */
import type { Span } from "../errors.ts";
import type { Node, Unit } from "../syntax/ast.ts";
import { childrenOf, namesOf, unitNodes } from "../syntax/walk.ts";
import { DEFAULT_VALUE } from "./actions.ts";
import { junction, plainName, rewrite, tla } from "./nodes.ts";
import { onOneLine, unitOnOneLine } from "./print.ts";

export type NormalForm = ReadonlyMap<string, Unit>;

/**
 * Definitions that only some versions of the translator emit. Their absence is not a difference; using an absent one is
 * reported elsewhere.
 */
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

/** Returns the names whose definitions differ between two translations, or that only one of them defines. */
export function differences(a: NormalForm, b: NormalForm): string[] {
  return [...new Set([...a.keys(), ...b.keys()])].filter((name) => {
    const left = a.get(name);
    const right = b.get(name);
    return left === undefined || right === undefined
      ? !OPTIONAL.has(name)
      : unitOnOneLine(left) !== unitOnOneLine(right);
  });
}

/**
 * Maps the location of each expression in `from` to that of the same expression in `to`. The two translations must have
 * no differences.
 */
export function correspondence(from: NormalForm, to: NormalForm): Map<Span, Span> {
  const places = new Map<Span, Span>();
  const pair = (left: readonly Node[], right: readonly Node[]): void => {
    for (const [i, node] of left.entries()) {
      // Conjunctions keep their own location, because a TLC-style counterexample shows the location of the whole
      // action.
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

/**
 * Normalises Next or Spec: splits it into disjuncts or conjuncts, distributes quantifiers over them, and sorts them.
 */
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
      // Ignore the assertion's message. It contains a line number, which changes when a comment is added.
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

/**
 * Normalises a conjunction. Only adjacent assignments are sorted, because the position of a guard or an assertion
 * affects what is evaluated.
 */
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

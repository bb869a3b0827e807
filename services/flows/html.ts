import { type DefaultTreeAdapterTypes, defaultTreeAdapter, parse } from "parse5";
import type { PlainJson } from "../../checkers/history.ts";
import { entriesOf } from "./form.ts";

export type Form = { readonly action: string; readonly hidden: [name: string, value: string][] };

/** The values in an HTML page that a flow can refer to. If several have the same name, the first is used. */
export type PageValues = Record<"input" | "meta" | "link" | "form", { [name: string]: string }>;

type Node = DefaultTreeAdapterTypes.Node;
type Element = DefaultTreeAdapterTypes.Element;

/** The named HTML entities that template engines write when they escape a value. */
const ENTITIES = { amp: "&", lt: "<", gt: ">", quot: '"', apos: "'", nbsp: "\u00a0" };

/**
 * Extracts the inputs, meta tags, links and forms of an HTML page. Links and form actions are resolved against the
 * page's own `path`. `passwords` lists the names of the password inputs.
 */
export function valuesIn(
  html: string,
  path: string,
): PageValues & { readonly forms: readonly Form[]; readonly passwords: readonly string[] } {
  const [input, meta, link, form] = Array.from({ length: 4 }, () => Object.create(null));
  const { elements, ownerOf } = parsePage(html);
  const forms = new Map<Element | undefined, Form>();
  const hidden: { owner: Element | undefined; name: string; value: string }[] = [];
  const passwords: string[] = [];
  let base = path;
  const pathOf = (target: string): string => {
    const origin = `http://localhost${base}`;
    const url = URL.canParse(target, origin) ? new URL(target, origin) : null;
    return url?.protocol.startsWith("http") ? url.pathname + url.search : target;
  };
  for (const element of elements) {
    const {
      id,
      name,
      value = "",
      property,
      content = "",
      href,
      rel,
      type = "",
      action = "",
    } = Object.fromEntries(element.attrs.map((each) => [each.name, each.value]));
    const add = (values: PageValues["input"], found: string, ...keys: (string | undefined)[]): void => {
      for (const key of keys) if (key) values[key] ??= found;
    };
    const tag = element.tagName;
    if (tag === "input") add(input, value, name ?? id);
    if (tag === "input" && /^password$/i.test(type)) passwords.push(name ?? id ?? "");
    if (tag === "meta") add(meta, content, name, property);
    if (tag === "form") {
      add(form, pathOf(action), String(forms.size), id, name);
      forms.set(element, { action: pathOf(action), hidden: [] });
    }
    if (tag === "input" && name && /^hidden$/i.test(type)) hidden.push({ owner: ownerOf(element), name, value });
    if (href === undefined) continue;
    if (tag === "base") base = pathOf(href);
    const texts = tag === "a" ? [...nodesIn(element)].map((each) => ("value" in each ? each.value : "")) : [];
    const text = texts.join("").replace(/\s+/g, " ");
    if (tag === "a" || tag === "link") add(link, pathOf(href), text.trim(), id, rel);
  }
  for (const { owner, name, value } of hidden) forms.get(owner)?.hidden.push([name, value]);
  return { input, meta, link, form, forms: [...forms.values()], passwords };
}

/**
 * Parses a page into its elements. `ownerOf` returns an input's form owner as HTML defines it, or undefined if a
 * browser would not submit that input.
 */
function parsePage(html: string): { elements: Element[]; ownerOf: (input: Element) => Element | undefined } {
  // A form inside a table has no children, but owns the inputs that the parser meets before its end tag.
  const openForms = new Map<Element, Element | null>();
  const treeAdapter: typeof defaultTreeAdapter = {
    ...defaultTreeAdapter,
    onElementCreated: (element, { formElement, isInTemplate }) =>
      openForms.set(element, isInTemplate ? null : formElement),
  };
  const elements = [...nodesIn(parse(html, { scriptingEnabled: false, treeAdapter }))].filter(
    (node) => "tagName" in node,
  );
  const ownerOf = (input: Element): Element | undefined => {
    const lineage = lineageOf(input);
    if (lineage.some((each, i) => withholds(each, lineage[i - 1]))) return undefined;
    const id = attributeOf(input, "form");
    if (id === undefined) return openForms.get(input) ?? lineage.find(({ tagName }) => tagName === "form");
    // The content of a `<template>` is a separate tree, so look for the form only in the input's own tree.
    const root = lineage.at(-1)!.parentNode;
    return elements.find(
      (each) => id !== "" && attributeOf(each, "id") === id && lineageOf(each).at(-1)!.parentNode === root,
    );
  };
  return { elements, ownerOf };
}

/**
 * True if `element`, which is an input or one of its ancestors, keeps that input from being submitted. `child` is the
 * next element on the path down to the input, or undefined for the input itself.
 */
function withholds(element: Element, child: Element | undefined): boolean {
  if (element.tagName === "datalist") return true;
  if (attributeOf(element, "disabled") === undefined) return false;
  if (element.tagName !== "fieldset") return child === undefined;
  return child !== element.childNodes.find(({ nodeName }) => nodeName === "legend");
}

/** Returns an element and its ancestors, the nearest first. */
function lineageOf(element: Element): Element[] {
  const lineage: Element[] = [];
  for (let node: Node | null = element; node !== null && "tagName" in node; node = node.parentNode) lineage.push(node);
  return lineage;
}

function attributeOf({ attrs }: Element, name: string): string | undefined {
  return attrs.find((each) => each.name === name)?.value;
}

/** Yields all nodes in document order. It does not recurse, since a page may nest deeply. */
function* nodesIn(root: Node): Generator<Node> {
  const pending = [root];
  for (let node = pending.pop(); node !== undefined; node = pending.pop()) {
    yield node;
    const parent = "content" in node ? node.content : node;
    if ("childNodes" in parent) for (const child of parent.childNodes.toReversed()) pending.push(child);
  }
}

/**
 * Returns the hidden inputs of the form that posts to `path` and fits `body` best. An input with conflicting values is
 * omitted.
 */
export function submittedAmong(forms: readonly Form[], path: string, body: PlainJson | undefined): PageValues["input"] {
  const sent = new Set(entriesOf(body).map(String));
  const names = new Set(entriesOf(body).map(([name]) => name));
  const scoreOf = ({ action, hidden }: Form): number =>
    hidden.reduce(
      (sum, pair) => sum + (sent.has(String(pair)) ? 1 : names.has(pair[0]) ? 0 : -1),
      Number(action === path),
    );
  const own = forms.filter(({ action }) => action.split("?")[0] === path.split("?")[0]);
  const best = Math.max(...own.map(scoreOf));
  const pairs = own.filter((each) => scoreOf(each) === best).flatMap(({ hidden }) => hidden);
  return Object.fromEntries(
    pairs.filter(([name, value]) => pairs.every((other) => other[0] !== name || other[1] === value)),
  );
}

export function unescaped(text: string): string {
  return text.replace(
    /&(?:#(\d+|[xX][\da-fA-F]+)|(amp|lt|gt|quot|apos|nbsp));/g,
    (_, code, name?: keyof typeof ENTITIES) =>
      name === undefined ? String.fromCodePoint(Math.min(Number(`0${code}`), 0x10ffff)) : ENTITIES[name],
  );
}

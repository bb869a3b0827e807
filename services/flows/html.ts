import { type DefaultTreeAdapterTypes, parse } from "parse5";
import type { PlainJson } from "../../checkers/history.ts";
import { entriesOf } from "./form.ts";

export type Form = { readonly action: string; readonly hidden: [name: string, value: string][] };

/** The values of an HTML page that a flow can refer to. Of several with one name, the first counts. */
export type PageValues = Record<"input" | "meta" | "link" | "form", { [name: string]: string }>;

type Node = DefaultTreeAdapterTypes.Node;

/** Those that template engines write when they escape a value. */
const ENTITIES = { amp: "&", lt: "<", gt: ">", quot: '"', apos: "'", nbsp: "\u00a0" };

/** Links and the actions of forms become paths. `path` is the page's own. `passwords` are the names of such inputs. */
export function valuesIn(
  html: string,
  path: string,
): PageValues & { readonly forms: readonly Form[]; readonly passwords: readonly string[] } {
  const [input, meta, link, form] = Array.from({ length: 4 }, () => Object.create(null));
  const forms: Form[] = [];
  const passwords: string[] = [];
  let base = path;
  const pathOf = (target: string): string => {
    const origin = `http://localhost${base}`;
    const url = URL.canParse(target, origin) ? new URL(target, origin) : null;
    return url?.protocol.startsWith("http") ? url.pathname + url.search : target;
  };
  for (const element of nodesIn(parse(html, { scriptingEnabled: false }))) {
    if (!("tagName" in element)) continue;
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
    if (tag === "form") add(form, pathOf(action), String(forms.length), id, name);
    if (tag === "form") forms.push({ action: pathOf(action), hidden: [] });
    if (tag === "input" && name && /^hidden$/i.test(type)) forms.at(-1)?.hidden.push([name, value]);
    if (href === undefined) continue;
    if (tag === "base") base = pathOf(href);
    const texts = tag === "a" ? [...nodesIn(element)].map((each) => ("value" in each ? each.value : "")) : [];
    const text = texts.join("").replace(/\s+/g, " ");
    if (tag === "a" || tag === "link") add(link, pathOf(href), text.trim(), id, rel);
  }
  return { input, meta, link, form, forms, passwords };
}

/** In the order of the document, and without recursion, since a page may nest deeply. */
function* nodesIn(root: Node): Generator<Node> {
  const pending = [root];
  for (let node = pending.pop(); node !== undefined; node = pending.pop()) {
    yield node;
    const parent = "content" in node ? node.content : node;
    if ("childNodes" in parent) for (const child of parent.childNodes.toReversed()) pending.push(child);
  }
}

/** The hidden inputs of the form with this action that fits `body` best. An input with several values is left out. */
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

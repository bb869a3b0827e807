/** The values of an HTML page that a flow can refer to. Of several with one name, the first counts. */
export type PageValues = Record<"input" | "meta" | "link" | "form", { [name: string]: string }>;

/** A comment, an element whose content is not markup, or a start tag. */
const TAG =
  /<!--.*?(?:-->|$)|<(script|style|textarea|title)[\s>].*?(?:<\/\1|$)|<([a-z][^\s/>]*)((?:=\s*"[^"]*"|=\s*'[^']*'|[^>])*)>?/gis;
const ATTRIBUTE = /([^\s/=]+)(?:\s*=\s*(?:"([^"]*)"|'([^']*)'|(\S*)))?/g;
/** Those that template engines write when they escape a value. */
const ENTITIES = { amp: "&", lt: "<", gt: ">", quot: '"', apos: "'", nbsp: "\u00a0" };
const LINK_CHARS_MAX = 5_000;

/** Links and the actions of forms become paths. `path` is the page's own. */
export function valuesIn(html: string, path: string): PageValues {
  const [input, meta, link, form] = Array.from({ length: 4 }, () => Object.create(null));
  let [base, forms] = [path, 0];
  const pathOf = (target: string): string => {
    const origin = `http://localhost${base}`;
    const url = URL.canParse(target, origin) ? new URL(target, origin) : null;
    return url?.protocol.startsWith("http") ? url.pathname + url.search : target;
  };
  for (const { 0: whole, 2: element, 3: rest = "", index } of html.matchAll(TAG)) {
    const pairs = [...rest.matchAll(ATTRIBUTE)].map(([, name, ...value]) => [
      name!.toLowerCase(),
      unescaped(value.join("")),
    ]);
    const {
      id,
      name,
      value = "",
      property,
      content = "",
      href,
      rel,
      action = "",
    } = Object.fromEntries(pairs.reverse());
    const add = (values: PageValues["input"], found: string, ...keys: (string | undefined)[]): void => {
      for (const key of keys) if (key) values[key] ??= found;
    };
    const tag = element?.toLowerCase();
    if (tag === "input") add(input, value, name ?? id);
    if (tag === "meta") add(meta, content, name, property);
    if (tag === "form") add(form, pathOf(action), String(forms++), id, name);
    if (href === undefined) continue;
    if (tag === "base") base = pathOf(href);
    const inner = tag === "a" ? html.slice(index + whole.length, index + LINK_CHARS_MAX).split(/<\/?a[\s>]/i)[0]! : "";
    const text = unescaped(inner.replace(/<[^<>]*>/g, "")).replace(/\s+/g, " ");
    if (tag === "a" || tag === "link") add(link, pathOf(href), text.trim(), id, rel);
  }
  return { input, meta, link, form };
}

export function unescaped(text: string): string {
  return text.replace(
    /&(?:#(\d+|[xX][\da-fA-F]+)|(amp|lt|gt|quot|apos|nbsp));/g,
    (_, code, name?: keyof typeof ENTITIES) =>
      name === undefined ? String.fromCodePoint(Math.min(Number(`0${code}`), 0x10ffff)) : ENTITIES[name],
  );
}

/** Serializes the elements of the SVG module, which are records with a name, attributes, children and inner text. */
import type { Machine } from "../eval/machine.ts";
import type { Value } from "../values/types.ts";
import { asFunction, asString } from "./native.ts";

const OPERATOR = "SVGElemToString";

/**
 * Formats an element as `<name key='value'>text<child></child></name>`. Attributes are in the order of their keys, with
 * "_" replaced by "-". As in TLC, only "<<" and ">>" are escaped in the text.
 */
export function svgText(m: Machine, element: Value): string {
  const fields = asFunction(m, element, OPERATOR);
  const field = (name: string): Value => m.u.apply(fields, m.u.string(name));
  const name = asString(field("name"), OPERATOR);
  const attributes = asFunction(m, field("attrs"), OPERATOR);
  const written = attributes.domain.elements.map(
    (key, i) => ` ${asString(key, OPERATOR).replaceAll("_", "-")}='${asString(attributes.values[i], OPERATOR)}'`,
  );
  const children = asFunction(m, field("children"), OPERATOR).values.map((child) => svgText(m, child));
  const text = asString(field("innerText"), OPERATOR).replaceAll("<<", "&lt;&lt;").replaceAll(">>", "&gt;&gt;");
  return `<${name}${written.join("")}>${text}${children.join("")}</${name}>`;
}

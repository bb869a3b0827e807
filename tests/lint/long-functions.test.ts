import { parseSync } from "@swc/core";
import { expect, test } from "vitest";
import { readPage } from "../docs/pages.ts";
import { SOURCES } from "./sources.ts";

const LINES_MAX = 70;
const FUNCTION =
  /^(Function(Declaration|Expression)|ArrowFunctionExpression|Constructor|\w+Method|(Method|[GS]etter)Property)$/;

/**
 * Parsing every file would take seconds. In formatted code, a long function has a run of lines that are empty, are
 * indented deeper than its first, or close a bracket. Only a template can have other lines within a function.
 */
function mayHaveLongFunction(text: string): boolean {
  let indent = "";
  let run = 0;
  let isInTemplate = false;
  for (const line of text.split("\n")) {
    if (/^(export )?(abstract )?class /.test(line)) indent = "  ";
    else if (line === "}") indent = "";
    const isInside = isInTemplate || line === "" || (line.startsWith(indent) && /[ )}\]>]/.test(line[indent.length]));
    run = isInside ? run + 1 : 0;
    if (run >= LINES_MAX - 1) return true;
    if (line.split("`").length % 2 === 0) isInTemplate = !isInTemplate;
  }
  return false;
}

/** Names the outermost functions that are too long. One without a name gets that of the declaration around it. */
function longFunctionsIn(file: string, text: string): string[] {
  if (!mayHaveLongFunction(text)) return [];
  const bytes = Buffer.from(`0;${text.replace(/^#!/, "//")}`);
  const program = parseSync(String(bytes), { syntax: "typescript", tsx: file.endsWith("x") });
  const linesOf = ({ start, end }) =>
    String(bytes.subarray(start - program.span.start, end - program.span.start)).split("\n").length;
  const visit = (node, around: string): string[] => {
    if (typeof node !== "object" || node === null) return [];
    const name = (node.identifier ?? node.id ?? node.key)?.value ?? around;
    if (FUNCTION.test(node.type)) return linesOf(node.span) > LINES_MAX ? [`${file} ${name}`] : [];
    return Object.values(node).flatMap((child) => visit(child, name));
  };
  return visit(program, "(top level)");
}

test.each([
  ["f", "// é\nexport function f(\n  a: number,\n): void {\n", "  a++;\n", "}"],
  ["f", "const f = async () => {\n", "\n", "};"],
  ["f", "const f = () => `\n", "text\n", "`;"],
  ["f", "export class A {\n  #f(): void {\n", "    g();\n", "  }\n}"],
  ["constructor", "class A {\n  constructor() {\n", "    g();\n", "  }\n}"],
  ["f", "const a = make({\n  f(): void {\n", "    g();\n", "  },\n});"],
  ["(top level)", "listen(() => {\n", "  g();\n", "});"],
])("a function %s of 71 lines is found, and one of 70 is not: %j", (name, head, line, tail) => {
  const headLines = head.slice(head.search(/.*\b(f|constructor|listen)\b/)).split("\n").length - 1;
  const withLines = (count: number) => longFunctionsIn("a.ts", head + line.repeat(count - headLines - 1) + tail);
  expect([withLines(70), withLines(71)]).toEqual([[], [`a.ts ${name}`]]);
});

test("a function of the source has at most 70 lines, unless long-functions.txt lists it", () => {
  const listed = readPage("tests/lint/long-functions.txt").match(/^[^#\n].*/gm);
  expect([...SOURCES].flatMap(([file, text]) => longFunctionsIn(file, text))).toEqual(listed);
});

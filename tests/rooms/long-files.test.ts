import * as fs from "node:fs";
import * as path from "node:path";
import { expect, test } from "vitest";
import { ROOMS } from "../../runtime/rooms.ts";
import { repository } from "../docs/pages.ts";

const LINES_MAX = 300;

const read = (name: string): string => fs.readFileSync(path.join(repository, name), "utf8");

test("ARCHITECTURE.md says of every long source file why it is long", () => {
  const [, reasons = ""] = read("ARCHITECTURE.md").split("## Long files");
  const sources = ROOMS.flatMap(({ name }) =>
    fs.readdirSync(path.join(repository, name), { recursive: true }).map((file) => `${name}/${file}`),
  ).filter((file) => /\.tsx?$/.test(file) && !/\.(test|fixture)\.|node_modules|planted-import/.test(file));
  const long = sources.filter((file) => read(file).trimEnd().split("\n").length > LINES_MAX);
  expect(long.filter((file) => !reasons.includes(`\`${file}\``))).toEqual([]);
});

import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { emptyCoverage } from "./convert.ts";
import { loadLibraries } from "./libraries.ts";

const SOURCE = `@Controller()
export class Notes {
  @Get()
  read(@Query() name: string = "all") {
    if (name) return name;
    /* v8 ignore start */
    throw new Error("no name");
    /* v8 ignore stop */
  }
}
export enum Mode { Quick, Slow }
export class Plain { b = 1; }
`;

test("decorators, enums, default values and ignored ranges are not counted, and a missing else is", async () => {
  const folder = fs.realpathSync(fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-convert-")));
  onTestFinished(() => fs.rmSync(folder, { recursive: true }));
  fs.writeFileSync(
    path.join(folder, "tsconfig.json"),
    '{ "compilerOptions": { "experimentalDecorators": true, "target": "ES2021" } }',
  );
  fs.writeFileSync(path.join(folder, "notes.ts"), SOURCE);
  const { statementMap, b, f } = (await emptyCoverage(path.join(folder, "notes.ts"), await loadLibraries()))!;
  expect(Object.values(statementMap).map(({ start }) => start.line)).toEqual([5, 5, 12]);
  expect([b, f]).toEqual([{ 0: [0, 0] }, { 0: 0 }]);
});

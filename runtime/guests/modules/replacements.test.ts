import { expect, test } from "vitest";
import { guest } from "../guest.ts";
import { projects, runScript } from "../project.fixture.ts";

const write = projects();

test("a package, a file or a built-in module is replaced, for require and for import", async () => {
  const entry = write({
    "main.mjs": `import * as absent from "absent"; import { name } from "native"; import { cpus } from "node:os";
      import user from "user"; import file from "./lib/file.js";
      console.log(absent.default, name, cpus(), user, file, (await import("sqlite3")).default);`,
    "fake.mjs": 'export const name = "fake";',
    "os.js": 'exports.cpus = () => "many";',
    "wrapper.js": 'module.exports = "wrapped " + require("./lib/file");',
    "lib/file.js": 'module.exports = "file";',
    "node_modules/native/index.js": 'require("./native.node");',
    "node_modules/portable/index.js": 'module.exports = "portable";',
    "node_modules/user/index.js": 'module.exports = [require("absent"), require("native").name, require("os").cpus()];',
  });
  const replace = {
    absent: false,
    native: "./fake.mjs",
    os: "./os.js",
    "./lib/file.js": "./wrapper.js",
    sqlite3: "portable",
  };
  expect((await runScript(entry, { replace })).lines).toEqual([
    "{} fake many [ {}, 'fake', 'many' ] wrapped file portable",
  ]);
  expect(() => guest(entry)).toThrow('Could not resolve "absent"');
});

test("a replacement that is malformed or missing is a usage error", () => {
  const entry = write({ "main.js": "" });
  for (const replace of [["a"], { a: true }, null]) expect(() => guest(entry, { replace })).toThrow("replace must map");
  for (const replace of [{ a: "./none.js" }, { "./none.js": false }])
    expect(() => guest(entry, { replace })).toThrow('Could not resolve "./none.js" of the option replace');
});

// `level-suite <module> <class> <folder> <options>`: runs the test suite of abstract-level on an adapter, and prints TAP.
const path = require("node:path");
const suite = require("abstract-level/test");
const test = require("tape");

const [module_, name, folder, engine] = process.argv.slice(2);
const Level = require(module_)[name];
let count = 0;
suite({
  test,
  factory: (options) => new Level(path.join(folder, `${count++}`), { ...options, engine: JSON.parse(engine) }),
});

// Prints the results of random calls of LevelDB. The arguments are a package and a folder.
const { promisify } = require("node:util");

let state = 1;
const below = (bound) => (state = (state * 48_271) % 2_147_483_647) % bound;
const key = () => ["a", "b", "é", "\u{1F600}", "\uFFFD"][below(5)].repeat(1 + below(3));
const change = () => ({ type: below(3) ? "put" : "del", key: key(), value: key() });
const range = () => ({
  [below(2) ? "gt" : "gte"]: key(),
  ...(below(2) ? {} : { [below(2) ? "lt" : "lte"]: key() }),
  reverse: below(2) === 0,
  limit: below(6) - 1,
});

async function main([name, folder]) {
  const isOld = name === "leveldown";
  const create = () => (isOld ? require(name)(folder) : new (require(name).ClassicLevel)(folder));
  const call = (target, method, ...args) =>
    (isOld ? promisify(target[method]).apply(target, args) : target[method](...args)).catch(
      (error) => error.cause?.code ?? error.message.replace(folder, ""),
    );
  const db = create();
  await call(db, "open");
  console.log(await call(create(), "open"));
  for (let i = 0; i < 200; i++) {
    const iterator = db.iterator(range());
    await call(db, "batch", [change(), change(), change()], { sync: below(20) === 0 });
    if (below(10) === 0) await call(db, "clear", range());
    const results = [await call(db, "get", key()), await call(db, "getMany", [key(), key()])];
    if (below(3) === 0) iterator.seek(key());
    for (let k = 0; k < 4; k++) results.push(await call(iterator, "next"));
    await call(iterator, isOld ? "end" : "close");
    if (below(30) === 0) await call(db, "close").then(() => call(db, "open"));
    console.log(JSON.stringify(results));
  }
  await call(db, "close");
}

main(process.argv.slice(2));

import { expect, test } from "vitest";
import { guest } from "../guest.ts";
import { projects, runScript } from "../project.fixture.ts";
import { simulate } from "../run.fixture.ts";
import { lastLinesAfter } from "../storage/crashes.fixture.ts";

const write = projects();
const BROWSER = { isBrowser: true };
const page = (text) =>
  write({
    "main.mjs": `const result = (request) => new Promise((resolve) => (request.onsuccess = () => resolve(request.result)));
      const open = (version, upgrade) =>
        result(Object.assign(indexedDB.open("db", version), { onupgradeneeded: ({ target }) => upgrade(target.result, target.transaction) }));
      const edit = (db, work, durability) => new Promise((resolve) => {
        const transaction = db.transaction("s", "readwrite", { durability });
        transaction.oncomplete = transaction.onabort = () => resolve(transaction.error?.name);
        work(transaction.objectStore("s"));
      });
      setInterval(() => {}, 1000); ${text}`,
  });

/** The lines of two boots, with a kill between them. */
async function twice(entry) {
  const script = async (control) => {
    await control.run(1_000_000);
    control.restart("n1");
    await control.run(2_000_000);
  };
  return (await simulate({ n1: guest(entry, BROWSER) }, script)).lines;
}

test("localStorage survives a kill, and a power loss can discard its latest changes", async () => {
  const entry = page(`console.log("found", Object.keys(localStorage).join(""), sessionStorage.length);
    sessionStorage.a = 1; localStorage.setItem("a", 1); localStorage.b = 2; delete localStorage.a;`);
  expect(await lastLinesAfter("kill", guest(entry, BROWSER))).toEqual(["found b 0"]);
  const found = await lastLinesAfter("powerLoss", guest(entry, BROWSER));
  expect(["found  0", "found a 0", "found ab 0", "found b 0"]).toEqual(expect.arrayContaining(found));
  expect(found).toContain("found  0");
});

test("a power loss discards only whole transactions after the last strict one", async () => {
  const entry = page(`const db = await open(1, (db) => db.createObjectStore("s"));
    console.log("found", (await result(db.transaction("s").objectStore("s").getAllKeys())).join(""));
    for (const pair of ["ab", "cd", "ef"])
      await edit(db, (store) => [...pair].map((key) => store.put(key.repeat(300), key)), pair === "ab" ? "strict" : "default");`);
  const found = await lastLinesAfter("powerLoss", guest(entry, BROWSER));
  expect(found.filter((line) => line !== "found abcdef")).toEqual(["found ab", "found abcd"]);
});

test("a kill keeps the schema, the values and the key generator, but no aborted or unfinished transaction", async () => {
  const entry = page(`let isNew = false;
    const create = (db) => (isNew = db.createObjectStore("s", { keyPath: "id", autoIncrement: true }).createIndex("tags", "tags", { multiEntry: true }));
    const db = await open(1, create);
    if (isNew) {
      await edit(db, (store) => [1, 2, 3, 4].map((n) => store.add({ tags: ["t" + n], at: new Date(n), bytes: Uint8Array.of(n) })));
      await edit(db, (store) => [store.delete(IDBKeyRange.lowerBound(3)), store.delete(1)]);
      console.log(await edit(db, (store) => [store.clear(), store.add({ id: 9 }), store.add({ id: 9 })]));
      edit(db, async (store) => { store.put({ id: 7 }); for (;;) await result(store.get(7)); });
    } else await edit(db, async (store) => {
      const { at, bytes } = await result(store.index("tags").get("t2"));
      console.log(await result(store.getAllKeys()), at.getTime(), bytes, await result(store.add({})));
    });`);
  expect(await twice(entry)).toEqual(["ConstraintError", "[ 2 ] 2 Uint8Array(1) [ 2 ] 5"]);
});

test("an upgrade and the deletion of a database survive a kill", async () => {
  const entry = page(`if ((await indexedDB.databases()).length === 0) {
      (await open(1, (db) => ["s", "old"].map((name) => db.createObjectStore(name).put(name, [1, new Date(0)])))).close();
      await open(2, (db, transaction) => [db.deleteObjectStore("s"), (transaction.objectStore("old").name = "new")]);
      (await result(indexedDB.open("other"))).close(); await result(indexedDB.deleteDatabase("other"));
    } else {
      const db = await open();
      console.log(await indexedDB.databases(), [...db.objectStoreNames], await result(db.transaction("new").objectStore("new").get([1, new Date(0)])));
    }`);
  expect(await twice(entry)).toEqual(["[ { name: 'db', version: 2 } ] [ 'new' ] old"]);
});

test("a Blob in IndexedDB is refused, not lost", async () => {
  const entry = page(`process.on("uncaughtException", ({ message }) => console.log(message));
    await open(1, (db) => db.createObjectStore("s").put({ file: new Blob(["a"]) }, 1));`);
  expect((await runScript(entry, BROWSER)).lines).toEqual([expect.stringMatching(/^A Blob in IndexedDB cannot run/)]);
});

test("a host is offline while it is cut off from all others, also when it boots then", async () => {
  const entry = page(`console.log("boot", navigator.onLine, typeof WebSocket);
    window.addEventListener("offline", () => console.log("offline", navigator.onLine));
    self.ononline = () => console.log("online", navigator.onLine);`);
  const fault = { index: 0, kind: "partition", effects: 0 };
  const { lines } = await simulate({ c1: guest(entry, BROWSER), n1: () => {}, n2: () => {} }, async (control) => {
    const cut = (node) =>
      control.network.addRule({ from: ["c1", node], to: ["c1", node], props: { block: true }, fault });
    await control.run(1_000);
    const heal = cut("n1");
    await control.run(2_000);
    expect(fault.effects).toBe(0);
    cut("n2");
    await control.run(3_000);
    control.restart("c1");
    await control.run(4_000);
    heal();
    await control.run(5_000);
  });
  expect(lines).toEqual(["boot true function", "offline false", "boot false function", "online true"]);
  expect(fault.effects).toBe(2);
});

test("a page is visible, has a location and frames, and its storage has a class", async () => {
  const entry =
    page(`console.log(document.visibilityState, document.hidden, location.href, localStorage instanceof Storage);
    addEventListener("own", ({ target }) => console.log(target === window));
    dispatchEvent(new Event("own"));
    cancelAnimationFrame(requestAnimationFrame(() => console.log("cancelled")));
    const frame = () => new Promise(requestAnimationFrame);
    const [first, same] = await Promise.all([frame(), frame()]);
    console.log(same - first, Math.round((await frame()) - first));`);
  expect((await runScript(entry, BROWSER)).lines).toEqual(["visible false http://localhost/ true", "true", "0 16"]);
  expect(() => guest(entry, { ...BROWSER, location: "n1:80" })).toThrow("location needs isBrowser and a URL");
});

test("a module that takes the document for a DOM finds none, until the program brings its own", async () => {
  const entry = write({
    "main.js": `const found = () => console.log(typeof document, ...["./dom", "test", "sync"].map((name) => require(name)()));
      found(); globalThis.document = { createElement: () => "own" }; found();`,
    "dom.js": 'module.exports = () => typeof document === "object" && document.createElement("a");',
    "node_modules/test/index.js": "module.exports = () => typeof document + typeof location;",
    "node_modules/sync/index.js": 'module.exports = () => typeof document === "object" && document.visibilityState;',
  });
  const { lines } = await runScript(entry, BROWSER);
  expect(lines).toEqual(["object false undefinedundefined visible", "object own objectundefined undefined"]);
});

test("without the option, a guest has none of it", async () => {
  const entry = write({ "main.js": "console.log(typeof window, typeof indexedDB, typeof addEventListener);" });
  expect((await runScript(entry)).lines).toEqual(["undefined undefined undefined"]);
  expect(() => guest(entry, { isBrowser: "yes" })).toThrow("isBrowser must be true or false");
});

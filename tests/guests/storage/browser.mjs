// Each boot prints what three libraries find in IndexedDB, and adds to it.
import Dexie, { liveQuery } from "dexie";
import { openDB } from "idb";
import { IndexeddbPersistence } from "y-indexeddb";
import { Doc } from "yjs";

const dexie = new Dexie("dexie");
dexie.version(1).stores({ items: "++id, size" });
await dexie.transaction("rw", dexie.items, async () => dexie.items.add({ size: await dexie.items.count() }));
await new Promise((resolve) => {
  liveQuery(() => dexie.items.where("size").below(0).count()).subscribe((count) =>
    count === 0 ? dexie.items.add({ size: -1 }) : resolve(),
  );
});

const idb = await openDB("idb", 1, { upgrade: (db) => db.createObjectStore("counts") });
const { store, done } = idb.transaction("counts", "readwrite");
await store.put(((await store.get("boots")) ?? 0) + 1, "boots");
await done;

const doc = new Doc();
await new IndexeddbPersistence("yjs", doc).whenSynced;
doc.getText().insert(0, "y");

console.log(await dexie.items.orderBy("size").keys(), await idb.get("counts", "boots"), doc.getText().toString());
setInterval(() => {}, 1000);

const { createRxDatabase } = require("rxdb/plugins/core");
const { replicateRxCollection } = require("rxdb/plugins/replication");
const { getRxStorageMemory } = require("rxdb/plugins/storage-memory");
const schema = {
  version: 0,
  primaryKey: "id",
  type: "object",
  properties: { id: { type: "string", maxLength: 40 } },
  required: ["id"],
};
const post = async (path, body) =>
  (
    await fetch(`http://api${path}`, { method: "POST", body: JSON.stringify(body), signal: AbortSignal.timeout(5000) })
  ).json();
let items;

exports.start = async () => {
  const db = await createRxDatabase({ name: "app", storage: getRxStorageMemory(), multiInstance: false });
  ({ items } = await db.addCollections({ items: { schema } }));
  const replication = replicateRxCollection({
    collection: items,
    replicationIdentifier: "api",
    pull: { handler: (checkpoint, limit) => post("/pull", { checkpoint, limit }) },
    push: { handler: (changes) => post("/push", changes) },
  });
  // The application pauses while it is offline, and polls while it is online.
  setInterval(async () => {
    const isOnline = await post("/pull", { limit: 0 }).then(
      () => true,
      () => false,
    );
    if (!isOnline) await replication.pause();
    else if (replication.isPaused()) await replication.start();
    else replication.reSync();
  }, 2000);
};
exports.edit = async (id) => void (await items.insert({ id }));
exports.remove = async (id) => void (await items.bulkRemove([id]));
exports.read = async () => (await items.find().exec()).map((item) => item.id);

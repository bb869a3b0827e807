// A list service on NeDB. It compacts often, so that crashes are likely to interrupt the rewrite of the data file.
import Datastore from "@seald-io/nedb";
import { serve } from "./list-service.mjs";

const db = new Datastore({ filename: "data/values.db" });
await db.loadDatabaseAsync();
serve({
  add: async (value) => {
    await db.insertAsync({ value });
    if (value % 8 === 0) void db.compactDatafileAsync();
  },
  read: async () => (await db.findAsync({})).map(({ value }) => value),
});

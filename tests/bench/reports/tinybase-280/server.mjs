import { createServer } from "node:http";
import { createMergeableStore } from "tinybase";
import { createFilePersister } from "tinybase/persisters/persister-file";
import { createWsServer } from "tinybase/synchronizers/synchronizer-ws-server";
import { WebSocketServer } from "ws";

let store = createMergeableStore();
createWsServer(new WebSocketServer({ port: 8080 }), (name) => {
  store = createMergeableStore();
  return createFilePersister(store, `/tmp/${name}.json`);
});
createServer((_request, response) => response.end(JSON.stringify(store.getRowIds("items")))).listen(8081);

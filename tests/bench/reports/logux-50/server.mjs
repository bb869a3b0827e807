import { Log, MemoryStore, ServerConnection, ServerNode } from "@logux/core";
import { WebSocketServer } from "ws";

const log = new Log({ nodeId: "server", store: new MemoryStore() });
log.on("preadd", (_action, meta) => meta.reasons.push("keep"));
new WebSocketServer({ port: 8080 }).on("connection", (ws) => {
  new ServerNode("server", log, new ServerConnection(ws), { ping: 10000, timeout: 20000 }).catch(() => {});
});

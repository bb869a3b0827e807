import { ClientNode, Log, MemoryStore, Reconnect, WsConnection } from "@logux/core";
import WebSocket from "ws";

const nodeId = process.env.HOSTNAME;
const log = new Log({ nodeId, store: new MemoryStore() });
log.on("preadd", (_action, meta) => meta.reasons.push("keep"));
const node = new ClientNode(nodeId, log, new Reconnect(new WsConnection("ws://n1:8080", WebSocket)), {
  ping: 10000,
  timeout: 20000,
});
node.catch(() => {});
node.connection.connect();

export const edit = async (item) => void (await log.add({ type: "add", item }));
export const read = () => log.store.entries.map(([action]) => action.item);
export const isSettled = () => node.state === "synchronized";

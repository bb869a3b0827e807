import { TLSocketRoom } from "@tldraw/sync-core";
import { WebSocketServer } from "ws";
import { schema } from "./schema.mjs";

const room = new TLSocketRoom({ schema, initialSnapshot: { clock: 0, documents: [], schema: schema.serialize() } });
new WebSocketServer({ port: 8080 }).on("connection", (socket, request) =>
  room.handleSocketConnect({ sessionId: request.url, socket }),
);

import { Redis } from "@hocuspocus/extension-redis";
import { Server } from "@hocuspocus/server";

const extensions = [new Redis({ host: "db", port: 6379, identifier: process.env.HOSTNAME })];
await Server.configure({ port: 8080, quiet: true, extensions }).listen();

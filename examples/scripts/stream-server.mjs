import { createServer } from "node:http";

createServer((_request, response) => setInterval(() => response.write("tick\n"), 1000)).listen(80);

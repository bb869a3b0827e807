const aedes = require("aedes")();
aedes.on("clientError", (client, error) => console.error(client.id, error.message));
require("node:net").createServer(aedes.handle).listen(1883);

const { createServer } = require("node:http");
const server = createServer();
const gun = require("gun")({ file: "data.json" });
gun.wsp(server);
server.listen(8080);

const stored = () =>
  Object.values(gun.__.graph).flatMap((node) => Object.keys(node).filter((key) => node[key] === true));
createServer((_request, response) => response.end(JSON.stringify(stored()))).listen(8081);

/** `service.cjs LIBRARY` serves POST /work/ID with that library; with a second argument it only migrates. */
const [name, migrates] = process.argv.slice(2);
const library = require(`./libraries/${name}.cjs`);

async function serve() {
  await library.start?.();
  const server = require("node:http").createServer(async (request, response) => {
    const id = request.url.split("/").pop();
    // Transfers in both directions deadlock.
    const [from, to] = Math.random() < 0.5 ? [1, 2] : [2, 1];
    const status = await library.work(id, from, to).then(
      () => 201,
      (error) => {
        console.error(error.message);
        return /deadlock/.test(`${error.message} ${error.cause}`) ? 409 : 503;
      },
    );
    response.writeHead(status).end();
  });
  server.listen(3000);
}

if (migrates) library.migrate().then(() => process.exit(0));
else serve();

const { json } = require("node:stream/consumers");
const rows = new Map(); // by id, in the order of their last change
let sequence = 0;

const routes = {
  "/pull": ({ checkpoint, limit }) => {
    const page = [...rows.values()].filter((row) => row.sequence > (checkpoint?.sequence ?? 0)).slice(0, limit);
    return {
      documents: page.map((row) => row.document),
      checkpoint: page.length ? { sequence: page.at(-1).sequence } : checkpoint,
    };
  },
  "/push": (changes) =>
    changes.flatMap(({ newDocumentState: document }) => {
      const current = rows.get(document.id)?.document;
      if (current && current._deleted === document._deleted) return []; // a repeated push
      if (current?._deleted) return [current]; // a removal is final
      rows.delete(document.id);
      rows.set(document.id, { document, sequence: ++sequence });
      return [];
    }),
};
require("node:http")
  .createServer((request, response) =>
    json(request).then(
      (body) => response.end(JSON.stringify(routes[request.url](body))),
      () => response.destroy(),
    ),
  )
  .listen(80);

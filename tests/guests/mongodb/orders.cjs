// One service on either database, with its plain driver. An order is a transaction of three statements.
async function onMongodb() {
  const client = await new (require("mongodb").MongoClient)("mongodb://db/shop").connect();
  const [orders, stock] = ["orders", "stock"].map((name) => client.db().collection(name));
  await orders.createIndex({ key: 1 }, { unique: true });
  await stock.updateOne({ _id: 1 }, { $setOnInsert: { n: 1000 } }, { upsert: true });
  const order = async (key, session) => {
    if (await orders.findOne({ key }, { session })) return;
    await stock.updateOne({ _id: 1 }, { $inc: { n: -1 } }, { session });
    await orders.insertOne({ key }, { session });
  };
  return {
    PUT: (key) => client.withSession((session) => session.withTransaction(() => order(key, session))),
    GET: () => orders.find().limit(10).toArray(),
  };
}

async function onPostgres() {
  const pool = new (require("pg").Pool)({ connectionString: "postgres://app@db/shop" }).on("error", () => {});
  pool.on("connect", (client) => client.on("error", () => {}));
  await pool.query(`CREATE TABLE IF NOT EXISTS orders (id serial PRIMARY KEY, key text UNIQUE);
    CREATE TABLE IF NOT EXISTS stock (id int PRIMARY KEY, n int); INSERT INTO stock VALUES (1, 1000) ON CONFLICT DO NOTHING`);
  const order = async (key, client) => {
    await client.query("BEGIN");
    if ((await client.query("SELECT FROM orders WHERE key = $1", [key])).rowCount === 0) {
      await client.query("UPDATE stock SET n = n - 1 WHERE id = 1");
      await client.query("INSERT INTO orders (key) VALUES ($1) ON CONFLICT DO NOTHING", [key]);
    }
    await client.query("COMMIT");
  };
  return {
    PUT: async (key) => {
      const client = await pool.connect();
      await order(key, client).then(
        () => client.release(),
        (error) => client.release(error) ?? Promise.reject(error),
      );
    },
    GET: async () => (await pool.query("SELECT * FROM orders LIMIT 10")).rows,
  };
}

(process.argv[2] === "mongodb" ? onMongodb : onPostgres)().then((methods) => {
  const serve = ({ method, url }, response) =>
    methods[method](url).then(
      (result) => response.end(JSON.stringify(result)),
      () => response.writeHead(503).end(),
    );
  require("node:http").createServer(serve).listen(80);
});

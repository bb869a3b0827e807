import { setTimeout as sleep } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";
import type { Driver } from "../../systems/mysql/driver.ts";
import { type MariadbOptions, mariadbDriver } from "../../systems/mysql/node/index.ts";
import { until } from "../etcd/servers.ts";
import { CASES } from "./cases.ts";
import { FLAVOURS } from "./flavours.ts";
import { OPTIONS, type Server, Servers } from "./servers.ts";
import { onEachFlavour } from "./suite.ts";

async function open(options: Partial<MariadbOptions> = {}): Promise<Driver> {
  const driver = await mariadbDriver({ ...OPTIONS, ...options });
  onTestFinished(() => driver.close());
  return driver;
}

const on = ({ name }: Server, epoch = 1) => ({ server: name, epoch });

function write(server: Server, id: number, value: number): Promise<"ok" | "refused" | "unknown"> {
  return server.query(`REPLACE INTO app.items (id, value) VALUES (${id}, ${value})`, "application").then(
    () => "ok",
    (error) => (error.errno === 1290 ? "refused" : "unknown"),
  );
}

/** Returns the number of chunks. */
async function copy(driver: Driver, from: Server, to: Server): Promise<number> {
  const snapshot = await driver.snapshot(from.name);
  await driver.reset(on(to), snapshot.schema);
  let count = 0;
  for (let chunk = await snapshot.next(1_000); chunk !== null; chunk = await snapshot.next(1_000), count++)
    await driver.load(on(to), chunk);
  expect(await driver.checksums!(to.name)).toEqual(await snapshot.checksums!());
  await snapshot.close();
  return count;
}

const ODD_TABLE = "`o'dd ``?; -- é`";
const BYTES = Buffer.from(Array.from({ length: 256 }, (_, i) => i)).toString("hex");
/** Each type with values that a careless copy changes. */
const VALUES = {
  "INT INVISIBLE DEFAULT 5": ["1", "2"],
  "BIGINT UNSIGNED": ["18446744073709551615", "9007199254740993"],
  "BIGINT ZEROFILL": ["7", "0"],
  BIGINT: ["-9223372036854775808", "0"],
  "DECIMAL(65, 30)": [`${"9".repeat(35)}.${"1".repeat(30)}`, "-0.000000000000000000000000000001"],
  FLOAT: ["16777215", "1.17549435e-38"],
  DOUBLE: ["1.7976931348623157e308", "0.30000000000000004"],
  "BIT(64)": ["x'ffffffffffffffff'", "0"],
  "ENUM('2', '1', 'it''s')": ["'1'", "'none'"],
  "SET('2', '1', 'x')": ["'1,x'", "''"],
  YEAR: ["0", "2155"],
  DATE: ["'0000-00-00'", "'2024-02-30'"],
  "DATETIME(6)": ["'9999-12-31 23:59:59.999999'", "'1000-01-01'"],
  "TIMESTAMP(6) NULL": ["'2021-10-31 02:30:00.000001'", "0"],
  "TIME(3)": ["'-838:59:59.000'", "'00:00:00.001'"],
  "VARCHAR(50) CHARSET utf8mb4": ["'😀 \\' \\\\ ? \\0 '", "'NULL'"],
  "VARCHAR(300) CHARSET latin1": [`x'${BYTES}'`, "''"],
  "CHAR(5) CHARSET utf16": ["'é😀'", "' a'"],
  "BINARY(4)": ["x'00ff'", "''"],
  LONGBLOB: [`x'${BYTES}'`, "REPEAT(x'00ff27', 1000000)"],
  JSON: [`'{"a":  9007199254740993}'`, "'null'"],
  "JSON NULL": [
    `JSON_OBJECT('é"😀', JSON_ARRAY(1.10, 0.1234567890123456789012, 0.25e0, 1e2, 1e21, -7, TRUE, NULL, '', 'a\\n,:]'), 'b', JSON_OBJECT())`,
    "JSON_EXTRACT(JSON_ARRAY(2.50), '$[0]')",
  ],
  GEOMETRY: ["ST_GeomFromText('POINT(0.1 2)', 4326)", "ST_GeomFromText('LINESTRING(0 0, 1 1)')"],
  UUID: ["'123e4567-e89b-12d3-a456-426614174000'", "'00000000-0000-0000-0000-000000000000'"],
  INET6: ["'2001:db8::1'", "'::'"],
  "ENUM('?', '😀', '😁', 'it''s \\\\') CHARSET utf8mb4 COLLATE utf8mb4_bin DEFAULT '😁'": ["'😀'", "'?'"],
  "SET('😀', 'b') CHARSET utf8mb4": ["'😀,b'", "'b'"],
  "ENUM(x'ff', 'a') CHARSET binary": ["1", "2"],
  "VARCHAR(9) CHARSET utf8mb4 DEFAULT '😀?' COMMENT ' DEFAULT ''?'''": ["DEFAULT", "''"],
  "BINARY(2) DEFAULT x'ff80'": ["DEFAULT", "''"],
};

onEachFlavour(({ servers, kind }) => {
  for (const { name, servers: count, run } of CASES)
    test(name, async () => {
      const started = new Map((await servers.start(count)).map((server) => [server.name, server]));
      const bench = {
        driver: await open(),
        write: (name: string, id: number, value: number) => write(started.get(name)!, id, value),
        read: async (name: string, id: number) =>
          (await started.get(name)!.query<{ value: number }>(`SELECT value FROM app.items WHERE id = ${id}`))[0]
            ?.value ?? null,
        crash: (name: string) => started.get(name)!.kill(),
        restart: (name: string) => started.get(name)!.start(),
        sleep: (ms: number) => sleep(ms),
      };
      await run(bench, ...started.keys());
    });

  test("a copy is exact for every type and name, in chunks of bounded size, and fails for a row that is too large", async () => {
    const types = Object.entries(VALUES).filter(([type]) => kind === "mariadb" || !["UUID", "INET6"].includes(type));
    const [a, b] = await servers.start(2);
    const columns = types.map((_, i) => `\`c'${i}\``);
    const rows = [0, 1, 2].map((id) => `(${id}, ${types.map(([, values]) => values[id] ?? "NULL")})`);
    await b.query("SET GLOBAL time_zone = '+05:00', GLOBAL sql_mode = 'NO_BACKSLASH_ESCAPES,ANSI_QUOTES,TRADITIONAL'");
    await a.query(`USE app; SET sql_mode = 'NO_AUTO_VALUE_ON_ZERO,ALLOW_INVALID_DATES';
    ALTER DATABASE COLLATE utf8mb4_bin;
    CREATE TABLE ${ODD_TABLE} (\`k\`\`ey\` INT AUTO_INCREMENT PRIMARY KEY, same INT AS (\`c'0\` + 1) VIRTUAL,
      ${types.map(([type], i) => `${columns[i]} ${type}`)});
    INSERT INTO ${ODD_TABLE} (\`k\`\`ey\`, ${columns}) VALUES ${rows};
    CREATE TABLE wide (n INT PRIMARY KEY, id BIGINT, data LONGBLOB, FOREIGN KEY (id) REFERENCES items (id));
    INSERT INTO items VALUES (-1, 0, NULL), (5, 0, NULL);
    INSERT INTO wide SELECT seq, NULL, REPEAT('x', 100000) FROM ${a.sequence(1, 50)}`);
    const driver = await open({ shardKeys: { "o'dd `?; -- é": "k`ey" } });
    expect(await copy(driver, a, b)).toBe(1 + 3 + 10);
    await b.query("SET GLOBAL time_zone = DEFAULT, GLOBAL sql_mode = DEFAULT");
    // A row of defaults.
    for (const server of [a, b]) await server.query(`INSERT INTO app.${ODD_TABLE} (\`k\`\`ey\`) VALUES (-2)`);
    const contents = (server: Server) =>
      server.query(`USE app; SHOW CREATE DATABASE app; SHOW CREATE TABLE ${ODD_TABLE};
      SELECT ${columns.map((column) => `SHA2(${column}, 256)`)} FROM ${ODD_TABLE}; CHECKSUM TABLE ${ODD_TABLE}, wide, items`);
    // MySQL names a column's character set if its collation was named when it was created.
    const textOf = async (server: Server) =>
      JSON.stringify(await contents(server)).replaceAll("CHARACTER SET utf8mb4 COLLATE", "COLLATE");
    expect(await textOf(b)).toEqual(await textOf(a));
    for (const server of [a, b]) await server.query(`DELETE FROM app.${ODD_TABLE} WHERE \`k\`\`ey\` = -2`);

    // Rows without a valid id stay with the first shard, and only there.
    expect(await driver.prune(on(a), { min: 0, max: 2 }, 100)).toBe(1);
    expect(await driver.prune(on(b), { min: 3, max: null }, 100)).toBe(54);
    expect(await driver.countRows(a.name, { min: 0, max: 2 })).toBe(54);

    await a.query("UPDATE app.wide SET data = REPEAT('x', 9000000) WHERE n = 50");
    await expect(copy(driver, a, b)).rejects.toThrow("a row of wide is larger than half of max_allowed_packet");
  });

  test("a server or a database that the manager cannot handle is refused by name", async () => {
    const [a] = await servers.start(1);
    const driver = await open();
    for (const [create, drop, message] of [
      ["TABLE t (id INT PRIMARY KEY) ENGINE = MyISAM", "TABLE t", "app.t is not a plain InnoDB table"],
      ["VIEW t AS SELECT 1 AS id", "VIEW t", "app.t is not a plain InnoDB table"],
      ["TABLE t (id TEXT)", "TABLE t", "app.t has no integer column id"],
      ["TABLE t (id INT)", "TABLE t", "app.t has no primary key"],
      ["TRIGGER t BEFORE INSERT ON items FOR EACH ROW SET @a = 1", "TRIGGER t", "has the trigger t"],
      ["DATABASE other", "DATABASE other", "would lack other"],
      ...(kind === "mysql"
        ? [["TABLE t (id INT PRIMARY KEY, CHECK (id <> '😀'))", "TABLE t", "four-byte character"]]
        : []),
    ]) {
      await a.query(`USE app; CREATE ${create}`);
      await expect(driver.snapshot(a.name)).rejects.toThrow(message);
      await a.query(`USE app; DROP ${drop}`);
    }
    await a.query("REVOKE SHOW DATABASES ON *.* FROM manager; CREATE DATABASE unseen; CREATE TABLE unseen.t (id INT)");
    await expect(driver.snapshot(a.name)).rejects.toThrow("would lack unseen");
    await driver.openForWrites(on(a), false);
    await expect(driver.reset(on(a), [])).rejects.toThrow("only a closed and detached server");
    await expect(driver.status(`localhost:${a.port}`)).rejects.toThrow(`is also that of ${a.name}`);
    const denied = await open({ account: { user: "manager", password: "wrong" } });
    await expect(denied.status(a.name)).rejects.toThrow("Access denied for user 'manager'");
    await a.query("SET GLOBAL sync_binlog = 0");
    await expect((await open()).status(a.name)).rejects.toThrow("the manager needs sync_binlog=1 (it is 0)");
  });

  test("a later manager ends a statement that waits, a password may hold any text, and a frozen server times out", async () => {
    const [a, b] = await servers.start(2);
    const [first, second] = [
      await open(),
      await open({ replicationAccount: { user: "o'dd", password: "'\\?\"; --" } }),
    ];
    await a.fill(1, 5);
    await b.fill(1, 5);
    await first.openForWrites(on(a), true);
    const pruned = first.prune(on(a), { min: 3, max: null }, 10).catch((error) => error.code);
    await until("the deletion waits", async () => (await first.status(a.name)).applied.length > 0);
    await second.closeForWrites(on(a, 2));
    expect(await pruned).toBe("unreachable");
    await expect(first.openForWrites(on(a), false)).rejects.toMatchObject({ code: "fenced" });

    await a.query(
      `SET sql_log_bin = 0; CREATE USER "o'dd" IDENTIFIED BY '\\'\\\\?"; --'; GRANT REPLICATION SLAVE ON *.* TO "o'dd"`,
    );
    await second.replicate(on(b, 2), a.name, false);
    await until("it has replicated", async () => (await second.countRows(b.name, { min: 0, max: null })) === 3);

    a.signal("SIGSTOP");
    await expect((await open({ timeoutMs: 200 })).status(a.name)).rejects.toMatchObject({ code: "unreachable" });
  });

  test("a snapshot under constant writes holds exactly the transactions of its position", async () => {
    const [a] = await servers.start(1);
    const driver = await open();
    await driver.openForWrites(on(a), false);
    let [next, isRunning] = [0, true];
    const writers = [0, 1, 2, 3].map(async () => {
      const connection = await a.connect("application");
      while (isRunning) await connection.query(`INSERT INTO app.items VALUES (${next++}, 0, NULL)`);
      connection.destroy();
    });
    try {
      for (let round = 0; round < 10; round++) {
        const snapshot = await driver.snapshot(a.name);
        const [{ rows }] = await snapshot.checksums!();
        await snapshot.close();
        expect(rows).toBe(snapshot.position[0]?.sequence ?? 0);
      }
    } finally {
      isRunning = false;
      await Promise.all(writers);
    }
  });

  test("a transaction that commits while its server is being closed is not acknowledged", async () => {
    const [a] = await servers.start(1);
    const driver = await open();
    await driver.openForWrites(on(a), true);
    const connections = await Promise.all([0, 1, 2, 3].map(() => a.connect("application")));
    for (const [id, one] of connections.entries())
      await one.query(`BEGIN; INSERT INTO app.items VALUES (${id}, 0, NULL)`);
    const commit = (i: number) => Promise.allSettled([connections[i].query("COMMIT")]);
    // Two commits come before the closing, one while it waits for them, and one as it ends them.
    const commits = [commit(0)];
    await until("a commit waits", async () => (await driver.status(a.name)).applied.length > 0);
    commits.push(commit(1));
    let isClosed = false;
    const closing = driver.closeForWrites(on(a)).finally(() => {
      isClosed = true;
    });
    const closers = "SELECT ID FROM information_schema.PROCESSLIST WHERE INFO LIKE 'SET GLOBAL read_only%'";
    await until("the closing has begun", async () => isClosed || (await a.query(closers)).length > 0);
    commits.push(
      commit(2),
      commits[0].then(() => commit(3)),
    );
    await closing;
    expect((await Promise.all(commits)).flat().map(({ status }) => status)).not.toContain("fulfilled");
    expect(await driver.status(a.name)).toMatchObject({ isReadOnly: true, isSemiSync: true });
    for (const one of connections) one.destroy();
  });

  test("a server that may leave out writes, or replicates under a name, is refused", async () => {
    const [a] = await servers.start(1);
    const word = kind === "mariadb" ? "slave" : "replica";
    for (const [options, message] of [
      [["--binlog-ignore-db=app", "--binlog-do-db=other"], "binlog_do_db=other, binlog_ignore_db=app"],
      [
        ["--replicate-ignore-table=app.items", "--replicate-wild-do-table=a%.%"],
        /(?=.*ignore_table)(?=.*wild_do_table)/,
      ],
      [[`--${word}-skip-errors=1062`, `--${word}-exec-mode=IDEMPOTENT`], /skip_errors=OFF.*exec_mode=STRICT/],
    ] as const) {
      await a.kill();
      await a.start(...options);
      await expect((await open()).status(a.name)).rejects.toThrow(message);
    }
    await a.kill();
    await a.start();
    const driver = await open();
    await driver.detach(on(a));
    await driver.status(a.name);
    await a.query(
      kind === "mariadb" ? "SET GLOBAL replicate_do_db = 'x'" : "CHANGE REPLICATION FILTER REPLICATE_DO_DB = (x)",
    );
    await expect(driver.replicate(on(a), a.name, true)).rejects.toThrow("replicate_do_db");
    await a.query(
      kind === "mariadb"
        ? `CHANGE MASTER 'other' TO MASTER_HOST = '127.0.0.1', MASTER_PORT = ${a.port}`
        : `CHANGE REPLICATION SOURCE TO SOURCE_HOST = '127.0.0.1', SOURCE_PORT = ${a.port} FOR CHANNEL 'other'`,
    );
    await expect(driver.status(a.name)).rejects.toThrow('the replication connection "other"');
  });

  const other = FLAVOURS.find((flavour) => flavour.kind === "mariadb");
  if (kind === "mysql" && other !== undefined)
    test("a MariaDB server next to it and a long replication password are refused", async () => {
      const others = new Servers(other);
      onTestFinished(() => others.remove());
      const [[a], [b]] = await Promise.all([servers.start(1), others.start(1)]);
      const driver = await open();
      await driver.status(a.name);
      await expect(driver.status(b.name)).rejects.toThrow(`it is MariaDB, and ${a.name} is MySQL`);
      const long = await open({ replicationAccount: { user: "replicator", password: "x".repeat(33) } });
      await expect(long.status(a.name)).rejects.toThrow("limits the replication password to 32 bytes");
    });
});

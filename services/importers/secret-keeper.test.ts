import { afterAll, expect, test } from "vitest";
import { flowsText, parseFlows } from "../flows/file.ts";
import { Session } from "../flows/session.ts";
import { Placeholders } from "../project/placeholders.ts";
import { loadedSecrets, revealed } from "../../runtime/text/secrets.ts";
import { loadSecrets } from "../secret-variables.ts";
import { SecretKeeper } from "./secret-keeper.ts";

// Quick tests share their process, and a loaded secret would be masked in the output of the others.
afterAll(() => loadedSecrets.clear());

const keeper = (): SecretKeeper => new SecretKeeper(new Placeholders());

test.each([
  "bin/rails db:setup && RAILS_ENV=test bundle exec puma -b tcp://127.0.0.1:$PORT",
  "PHP_CLI_SERVER_WORKERS=2 php -S 127.0.0.1:$PORT index.php",
  "uvicorn app.main:app --port=$PORT --workers 2",
  "java -Xmx512m -Dserver.port=$PORT -jar target/app-1.0-SNAPSHOT.jar",
  `psql "$DATABASE_URL" -v ON_ERROR_STOP=1 -c 'CREATE TABLE t (id int)'`,
  "PGPASSWORD=$DB_PASSWORD psql -p 5432 -f schema.sql",
])("a command without a secret stays: %s", (command) => {
  expect(keeper().ofCommand(command)).toBe(command);
});

test.each([
  "KENNWORT=geheim node server.js",
  "SESSION_SECRET='a geheim b' node server.js",
  "mysql -uroot -pgeheim < schema.sql",
  "redis-cli -a geheim ping",
  "node seed.js --password geheim --token=geheim2",
  "node seed.js admin geheimWort42",
  `sh -c "curl -u admin:geheim -H 'Authorization: Bearer geheim2' http://localhost/seed?k=geheim3"`,
  `psql -c "CREATE USER app PASSWORD 'geheim'"`,
])("a secret leaves a command, and comes back: %s", (command) => {
  const hidden = keeper().ofCommand(command);
  expect([hidden.includes("geheim"), revealed(hidden)]).toEqual([false, command]);
});

test("a flow without its secrets sends the same requests", () => {
  const headers = { authorization: `Basic ${btoa("admin:geheim")}`, cookie: "merken=geheimtipp" };
  const steps = [
    {
      request: "POST /login",
      headers,
      body: { kennwort: "geheimnis", parole: "geheim & $x", pin: 4711, title: "First post" },
    },
    {
      request: "POST /hooks/geheimX9y8Z7w6V5?t=geheim%2F77",
      body: { query: 'mutation { login(mot: "geheim1234") { id } }' },
    },
  ];
  const flow = keeper().ofFlow({ name: "a", steps }, [
    '<input type=password name="kennwort">geheimnis geheimtipp <h1>First post',
  ]);
  const text = flowsText([flow]);
  expect(text).not.toMatch(/geheim|4711|YWRtaW4/);
  expect(text).toMatch(/"format": 3.*First post.*mutation \{ login.*"route": "POST \/hooks\/:secret"/s);
  const sent = (step) => new Session(1).requestOf(step);
  expect(parseFlows(text, "")[0].steps.map(sent)).toEqual(steps.map(sent));
});

test("a missing variable is named", () => {
  expect(() => loadSecrets(["{{SEEDBED_SECRET_ABSENT}}"], "a.json")).toThrow("a.json needs SEEDBED_SECRET_ABSENT in");
});

/** Needs Debian's chromium, or what CHROMIUM names. */
import { createHmac, randomUUID } from "node:crypto";
import { once } from "node:events";
import * as fs from "node:fs";
import * as http from "node:http";
import * as net from "node:net";
import * as path from "node:path";
import { buffer } from "node:stream/consumers";
import { gzipSync } from "node:zlib";
import { chromium } from "playwright-core";
import { expect, onTestFinished, test, vi } from "vitest";
import { openClientHost } from "../../runtime/real/host.ts";
import { readFlows } from "../../services/flows/file.ts";
import { isExpected, routeOfStep } from "../../services/flows/flow.ts";
import { sendHttp } from "../../services/flows/http.ts";
import { Session } from "../../services/flows/session.ts";
import { folderWith } from "../../services/project/project.fixture.ts";
import { recordThrough } from "./record.ts";

/** It checks the origin, a token for each form, a rotating cookie and a lock version. `id` is that of its one note. */
async function application(id, password = "seeded pw") {
  const [users, effects] = [new Map(), []];
  let version = id;
  const server = http.createServer(async (request, response) => {
    const { url, method, headers } = request;
    const origin = `http://localhost:${server.address().port}`;
    const { sid = randomUUID(), echo } = Object.fromEntries(new URLSearchParams(headers.cookie?.replaceAll("; ", "&")));
    const token = (action) => createHmac("sha256", sid).update(action).digest("base64");
    const form = (
      action,
      inner,
    ) => `<form method=post action="${origin}${action}" ${action === "/notes" ? "enctype=multipart/form-data" : ""}>
      <input type=hidden name=token value="${token(action)}">${inner}</form>`;
    const page = (html) =>
      response
        .writeHead(200, { "content-type": "text/html", ...(headers["user-agent"] && { "content-encoding": "gzip" }) })
        .end(headers["user-agent"] ? gzipSync(html) : html);
    const redirect = (to) => response.writeHead(302, { location: origin + to }).end();
    if (url === "/favicon.ico") return response.writeHead(404).end();
    response.setHeader("set-cookie", [`sid=${sid}; Path=/; HttpOnly`, `echo=${randomUUID()}; Path=/`]);
    const login = form("/login", "<input name=user><input name=password><button>Go</button>");
    if (url !== "/login" && !users.has(sid)) return redirect("/login");
    const note = `${form(`/notes/${id}`, `<input type=hidden name=_method value=patch><input type=hidden name=lock value=${version}><button>Go</button>`)}
      <b onclick="fetch('/ajax', { method: 'POST', headers: { 'x-echo': document.cookie.slice(5) },
      body: new URLSearchParams({ action: 'like', note_id: ${id}, stars: 1, token: '${token("/ajax")}' }) }).then(() => this.remove())">Like</b>`;
    const list = form("/notes", "<input type=file name=file><input type=file name=none><button>Go</button>");
    if (method === "GET") return page(form("/logout", "") + ({ "/login": login, "/notes": list }[url] ?? note));
    const body = Object.fromEntries(await new Response(await buffer(request), { headers }).formData());
    const isCurrent =
      url === "/ajax"
        ? headers["x-echo"] === echo && body.note_id === `${id}`
        : !body.lock || body.lock === `${version++}`;
    if (headers.origin !== origin || body.token !== token(url) || !isCurrent) return response.writeHead(403).end();
    if (url === "/login")
      return body.password === password ? users.set(sid, body.user) && redirect("/notes") : page(login);
    effects.push(`${users.get(sid)} ${body._method ?? body.stars ?? new Uint8Array(await body.file.arrayBuffer())}`);
    return url === "/ajax" ? page("") : redirect(`/notes/${id}`);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  const { port } = server.address();
  return {
    port,
    effects,
    connect: async () => net.connect(port, "127.0.0.1"),
    ended: new Promise(() => {}),
    tryArguments: "--start x",
  };
}

async function failuresOf({ steps }, { port }) {
  const opened = await openClientHost({ name: "client" });
  onTestFinished(() => opened.close());
  let session = new Session(1);
  const failures = [];
  for (const step of steps) {
    const request = session.requestOf(step);
    if ("missing" in request) return [...failures, request.missing];
    const response = await sendHttp(opened.host, { host: "127.0.0.1", port }, request, 60_000_000).response;
    if (!isExpected(step, response)) failures.push(response.refusal ?? response.status);
    session = session.after(step, response);
  }
  return failures;
}

test("the clicks of two users replay with other ids, tokens and ports, and later recordings add to them", async () => {
  const out = path.join(folderWith({}), "a.flows.json");
  const write = vi.spyOn(process.stdout, "write").mockReturnValue(true);
  const address = () => vi.waitUntil(() => /recording at (\S+)/.exec(write.mock.lastCall)?.[1], 60_000);
  const browser = await chromium.launch({
    executablePath: process.env.CHROMIUM ?? "/usr/bin/chromium",
    timeout: 120_000,
  });
  onTestFinished(() => browser.close().then(() => fs.rmSync(path.dirname(out), { recursive: true })));
  const first = await application(1);
  const recording = recordThrough(first, { command: [], out });
  const url = await address();
  const pages = { ann: await browser.newPage(), bob: await browser.newPage() };
  const submit = (page) => Promise.all([page.waitForEvent("load"), page.click("button")]);
  for (const page of Object.values(pages)) await page.goto(`${url}/login`);
  for (const [i, user] of ["ann", "ann", "bob"].entries()) {
    await pages[user].fill("[name=user]", user);
    await pages[user].fill("[name=password]", i === 0 ? "wrong" : "seeded pw");
    await submit(pages[user]);
  }
  await pages.ann.setInputFiles("[name=file]", { name: "a.png", mimeType: "image/png", buffer: Buffer.of(255, 0) });
  for (let i = 0; i < 3; i++) await submit(pages.ann);
  await pages.bob.goto(`${url}/notes/1`);
  await pages.bob.click("b");
  await pages.bob.waitForSelector("b", { state: "detached" });
  process.stdin.emit("data", "\n");
  expect(await recording).toBe(0);

  const [flow] = readFlows(out);
  expect(
    flow.steps
      .map(routeOfStep)
      .filter((route) => !route.startsWith("GET"))
      .join(),
  ).toBe("POST /login,POST /login,POST /notes,PATCH /notes/:id,PATCH /notes/:id,POST /ajax action=like");
  expect(flow.steps).toHaveLength(12);
  const second = await application(57);
  expect(await failuresOf(flow, second)).toEqual([]);
  expect(second.effects).toEqual(["ann 255,0", "ann patch", "ann patch", "bob 1"]);
  expect(await failuresOf(flow, await application(1, "other"))).toContain(
    "expected a redirect to /notes, found status 200",
  );
  const anonymous = { steps: [{ request: "POST /notes", status: 302, redirect: "/*" }] };
  expect(await failuresOf(anonymous, second)).toEqual(["expected a redirect to /*, found one to /login"]);

  const life = new EventTarget();
  const crashing = recordThrough({ ...first, ended: once(life, "end").then(() => "it ended") }, { command: [], out });
  await fetch(`${await address()}/a`, { method: "POST" });
  life.dispatchEvent(new Event("end"));
  expect(await crashing).toBe(2);
  const command = [process.execPath, "-e", "fetch(process.env.BASE_URL + '/b', { method: 'POST' })"];
  expect(await recordThrough(first, { command, out })).toBe(0);
  expect(readFlows(out).map(({ name }) => name)).toEqual([flow.name, "POST /a", "POST /b"]);
});

// Runs every case and prints what each observed, as one JSON object. The same file runs under node and as a guest.
import { cryptoCases } from "./crypto.mjs";
import { dgramCases, dnsCases } from "./dgram-dns.mjs";
import { fsCases } from "./fs.mjs";
import { httpCases } from "./http.mjs";
import { http2Cases } from "./http2.mjs";
import { cleanUp, outcomeOf } from "./kit.mjs";
import { netCases } from "./net.mjs";
import { streamCases, zlibCases } from "./stream-zlib.mjs";
import { timerCases } from "./timers.mjs";
import { tlsCases } from "./tls.mjs";

const MODULES = {
  ...{ net: netCases, http: httpCases, http2: http2Cases, dgram: dgramCases, dns: dnsCases },
  ...{ timers: timerCases, fs: fsCases, stream: streamCases, zlib: zlibCases, crypto: cryptoCases, tls: tlsCases },
};
const CASE_MS_MAX = 10_000;

let finish;
process.on("uncaughtException", (error) => finish(`BROKEN: ${error.stack}`));
const observations = {};
for (const [module, cases] of Object.entries(MODULES))
  for (const [name, run] of Object.entries(cases)) {
    const timer = setTimeout(() => finish("BROKEN: it did not end"), CASE_MS_MAX);
    observations[`${module}: ${name}`] = await new Promise((resolve) => outcomeOf(run).then((finish = resolve)));
    clearTimeout(timer);
    cleanUp();
  }
process.stdout.write(`${JSON.stringify(observations)}\n`, () => process.exit());

// https://nodejs.org/api/stream.html over files and sockets, and zlib.html
import { once } from "node:events";
import fs from "node:fs";
import net from "node:net";
import { Readable, Writable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { pipeline } from "node:stream/promises";
import * as webStreams from "node:stream/web";
import zlib from "node:zlib";
import { calledBack, cross, eventsOf, HOST, listen, outcomeOf } from "./kit.mjs";

const TEXT = "some text ".repeat(5_000);

const SOURCES = {
  "a file": () => (fs.writeFileSync("in", TEXT), fs.createReadStream("in", { highWaterMark: 9_000 })),
  "part of a file": () => (fs.writeFileSync("in", TEXT), fs.createReadStream("in", { start: 2, end: 6 })),
  "a missing file": () => fs.createReadStream("missing"),
  "a socket": async () => net.connect(await listen(net.createServer((socket) => socket.on("error", () => {}).end(TEXT))), HOST),
  "a web stream": () => Readable.fromWeb(new Blob([TEXT]).stream()),
};

const SINKS = {
  "into a file": (source) => pipeline(source, fs.createWriteStream("out")).then(() => fs.statSync("out").size),
  "into a slow writer": async (source) => {
    let count = 0;
    await pipeline(source, new Writable({ highWaterMark: 1, write: (chunk, _, done) => ((count += chunk.length), setTimeout(done, 1)) }));
    return count;
  },
  "into a failing writer": (source) => pipeline(source, new Writable({ write: (_, __, done) => done(new RangeError("no")) })),
  "until an abort": (source) => {
    const controller = new AbortController();
    return pipeline(source, new Writable({ write: () => controller.abort() }), { signal: controller.signal });
  },
};

export const streamCases = {
  ...cross(SOURCES, SINKS, async (open, drain) => drain(await open())),
  "events of a file that is written": () => eventsOf(fs.createWriteStream("out").end("a"), "open ready finish"),
  "events of a file that is read": () => eventsOf(SOURCES["part of a file"](), "open ready data end"),
};

const FORMATS = {
  gzip: ["gzip", "gunzip", zlib.createGzip],
  deflate: ["deflate", "inflate", zlib.createDeflate],
  raw: ["deflateRaw", "inflateRaw", zlib.createDeflateRaw],
  brotli: ["brotliCompress", "brotliDecompress", zlib.createBrotliCompress],
  ...(zlib.zstdCompress && { zstd: ["zstdCompress", "zstdDecompress", zlib.createZstdCompress] }),
};

const call = async (name, ...args) => (await calledBack((done) => zlib[name](...args, done)))[0];

const USES = {
  "round trip": async (pack, unpack) => String(await call(unpack, await call(pack, TEXT))) === TEXT,
  "of nothing": (pack) => call(pack, ""),
  "cut short": async (pack, unpack) => (await call(unpack, (await call(pack, TEXT)).subarray(0, 15))).length,
  "of garbage": (_, unpack) => call(unpack, Buffer.alloc(20, 255)),
  "beyond maxOutputLength": async (pack, unpack) => call(unpack, await call(pack, TEXT), { maxOutputLength: 9 }),
  flushed: async (_, __, create) => {
    const stream = create();
    stream.write("first");
    await calledBack((done) => stream.flush(done));
    return [stream.read(), await buffer(stream.end("second"))];
  },
  "destroyed while it works": (_, __, create) => outcomeOf(() => once(create().end(TEXT).destroy(), "close")),
};

const through = (bytes, transform) => buffer(new Blob([bytes]).stream().pipeThrough(transform));
const WEB_USES = {
  "in web streams": async (format) => {
    const packed = await through(TEXT, new CompressionStream(format));
    return [packed, String(await through(packed, new webStreams.DecompressionStream(format))) === TEXT];
  },
  "of garbage in a web stream": (format) => through(Buffer.alloc(20, 255), new DecompressionStream(format)),
};

export const zlibCases = {
  ...cross(FORMATS, USES, (format, use) => use(...format)),
  ...cross({ gzip: "gzip", deflate: "deflate", raw: "deflate-raw", unknown: "none" }, WEB_USES, (format, use) => use(format)),
};

// Lets the page load without a server. It prefers the network, so that a reload gets a new deploy.
const CACHE = "board";
const PATHS = ["/", "/board.js"];

addEventListener("install", (event) => event.waitUntil(caches.open(CACHE).then((cache) => cache.addAll(PATHS))));

addEventListener("fetch", (event) => {
  const { origin, pathname } = new URL(event.request.url);
  if (origin === location.origin && PATHS.includes(pathname)) event.respondWith(load(pathname));
});

async function load(path) {
  const cache = await caches.open(CACHE);
  const response = await fetch(path).catch(() => Response.error());
  if (!response.ok) return (await cache.match(path)) ?? response;
  await cache.put(path, response.clone());
  return response;
}

// Rewrites a file in place. With FIXED=1, one request at a time writes a new file and renames it.
const express = require("express");
const fs = require("node:fs/promises");

const read = () => fs.readFile("notes.json", "utf8").then(JSON.parse, () => []);
async function add(text, file) {
  await fs.writeFile(file, JSON.stringify([...(await read()), text]));
  if (file !== "notes.json") await fs.rename(file, "notes.json");
}

let last = Promise.resolve();
const app = express().use(express.json());
app.get("/notes", async (_req, res) => res.json(await read()));
app.post("/notes", async (req, res) => {
  const { text } = req.body;
  if (process.env.FIXED === "1") last = last.catch(() => {}).then(() => add(text, "notes.tmp"));
  await (process.env.FIXED === "1" ? last : add(text, "notes.json"));
  res.sendStatus(201);
});
app.listen(3000);

const express = require(process.argv[2]);

const name = "notes";
const notes = express.Router();
notes.route("/").post((req, res) => res.sendStatus(req.body?.title ? 201 : 422));
notes.delete("/:id", (_req, res) => res.sendStatus(404));
const api = express().use(express.Router().use([`/${name}`], express.json(), notes));
express().use("/api/", api).listen(80);

// A status process on the stage (tests/ctl/stage.h), and a browser that looks at it.
"use strict";
const { execFileSync, spawn } = require("child_process");
const fs = require("fs");
const http = require("http");
const os = require("os");
const path = require("path");

class Stage {
  url = "";

  // more: services in addition to those of the shop; hasGraphs: with an invented year of values
  static async open(program = "./stage", more = 0, hasGraphs = false) {
    const stage = new Stage();
    stage.folder = fs.mkdtempSync(path.join(os.tmpdir(), "ephor-browser-"));
    stage.socket = path.join(stage.folder, "ctl.sock");
    if (hasGraphs) execFileSync("./made_up_series", [stage.folder]);
    stage.process = spawn(program, [stage.socket, String(more)],
      { stdio: ["pipe", "pipe", "inherit"], env: { ...process.env, ...(hasGraphs && { EPHOR_STAGE_HISTORY: stage.folder }) } });
    stage.lines = [];
    stage.readers = [];
    let rest = "";
    stage.process.stdout.on("data", (data) => {
      const lines = (rest + data).split("\n");
      rest = lines.pop();
      lines.forEach((line) => { const reader = stage.readers.shift(); if (reader) reader(line); else stage.lines.push(line); });
    });
    const [port, pid] = (await stage.line()).split(" ");
    stage.url = "http://127.0.0.1:" + port;
    stage.pid = Number(pid); // of the status process
    return stage;
  }

  // The shop with 30 nodes, in which a certificate and a disk have a warning.
  static async openRacks(program = "./stage") {
    process.env.EPHOR_STAGE_RACKS = "1";
    const stage = await Stage.open(program, 0, true);
    await stage.do("rules now");
    await stage.fill();
    stage.nodes = (await (await fetch(stage.url + "/nodes.json")).json()).nodes.map((row) => row.node)
      .filter((node) => !node.startsWith("switch"));
    await stage.do(...stage.nodes.flatMap((node) => [`reach ${node} 1 `, `channel ${node} 1 `]), "settle",
      ...["opinion", "result"].flatMap((verb) => [`${verb} node/app04/disk 1 /srv is 91% full, 18 GiB free`,
        `${verb} web/web2/certificate 1 the certificate of shop.example.org expires in 5 days`]));
    return stage;
  }

  // In that shop: switch2, and with it the databases and every second of the further nodes.
  async failSwitch() {
    const nodes = this.nodes.filter((node) => /^db|^app.[02468]$/.test(node)), checks = [];
    for (const node of ["switch2", ...nodes]) {
      const page = await (await fetch(`${this.url}/nodes/${node}.json`)).json();
      checks.push(...page.checks.map((row) => row.check.split(" ")[0]).filter((id) => !id.endsWith("/disk")));
    }
    await this.do("work off", ...checks.filter((id) => id.endsWith("/ping")).map((id) => `timeout ${id} 2 no answer within 3s`),
      ...nodes.map((node) => `reach ${node} 0 no connection within 5s`),
      ...checks.filter((id) => !id.endsWith("/ping")).map((id) => `timeout ${id} 2 no connection within 5s`));
  }

  line() {
    return new Promise((resolve) => {
      if (this.lines.length) resolve(this.lines.shift()); else this.readers.push(resolve);
    });
  }

  // Carry out commands, one after the other.
  async do(...commands) {
    for (const command of commands) {
      this.process.stdin.write(command + "\n");
      await this.line();
    }
  }

  // Ask for something over the local socket, as ephorctl does.
  post(where, what) {
    return new Promise((resolve, reject) => {
      const request = http.request({ socketPath: this.socket, path: where, method: "POST",
        headers: { Host: "localhost", "Content-Type": "application/json" } }, (answer) => {
        answer.resume();
        answer.on("end", () => resolve(answer.statusCode));
      });
      request.on("error", reject);
      request.end(JSON.stringify(what));
    });
  }

  // Life in the shop: most is well.
  async fill() {
    const nodes = ["web1", "web2", "web3", "db1", "db2", "mail1", "cache1"];
    await this.do("board", "work on", "opinions 0 HTTP 200 in 12 ms", "process checker 1 ", "process actor 1 ",
      "process quorum 1 ", "process status 1 ", "reload 1 adopted",
      ...nodes.flatMap((node) => [`reach ${node} 1 `, `channel ${node} 1 `]));
  }

  // ... and some is not.
  async trouble() {
    await this.do("reach frankfurt-rack-12-unit-07-replacement-machine 0 connection refused on port 22",
      "opinion web/web2/http 2 HTTP 503: no backend is available", "result web/web2/http 2 HTTP 503: no backend is available",
      "opinion web/web3/certificate 1 it ends in 12 days", "result web/web3/certificate 1 it ends in 12 days",
      "result node/db2/ping 2 3 of 5 answers came back", "differ node/db2/ping 2 nothing came back",
      "opinion nightly-reports-of-the-accounting-department/db2/queue 2 4711 jobs wait, the oldest for 3 hours",
      "opinion nightly-reports-of-the-accounting-department/db1/queue 2 4711 jobs wait, the oldest for 3 hours");
    await this.post("/api/v1/maintenance", { node: "web3", on: true, reason: "new disks", for_ms: 3600000 });
  }

  async close() {
    this.process.stdin.end();
    await new Promise((resolve) => { if (this.process.exitCode !== null) resolve(); else this.process.on("exit", resolve); });
    fs.rmSync(this.folder, { recursive: true, force: true });
  }
}

module.exports = { Stage };

// The overview of a real ephord that only monitors web sites. With a number of sites as argument, it also saves pictures
// in screenshots/.
"use strict";
const { execFileSync, spawn } = require("child_process");
const { once } = require("events");
const fs = require("fs");
const http = require("http");
const os = require("os");
const path = require("path");
const { claim, runCases, runTest, waitFor } = require("../harness/harness.js");
const { audit, launch } = require("./browser.js");

/** @typedef {import("playwright-core").Page} Page */

const COUNT = Number(process.argv[2] ?? 5);
let broken = "";

/** @param {Page} page @param {string} name */
async function fitsBothScreens(page, name) {
  for (const [width, height] of [[360, 740], [1440, 900]]) {
    await page.setViewportSize({ width, height });
    const found = await page.evaluate(() => document.documentElement.scrollWidth);
    claim(found <= width, `${name} is ${found} wide on a screen of ${width}`);
    if (process.argv[2]) await page.screenshot({ path: `screenshots/monitoring-${name}-${COUNT}-${width}.png` });
  }
  const flaws = await audit(page, undefined);
  claim(flaws === "[]", `${name}: axe finds ${flaws}`);
}

/** @param {Page} page */
async function healthySitesShowTheirTimes(page) {
  const first = page.locator("#hosts tbody tr").first();
  await waitFor("a response time", async () => /\d ms/.test(await first.innerText()));
  const text = await page.locator("body").innerText();
  claim(text.includes(`${COUNT} sites`) && !/Reach|term \d|VIP|Services/.test(text), text);
  await fitsBothScreens(page, "healthy");
}

/** @param {Page} page */
async function aFailingSiteComesFirstWithoutReloading(page) {
  broken = "/3";
  const first = page.locator("#hosts tbody tr").first();
  await waitFor("the failure", async () => /shop3\.example.*critical.*503/s.test(await first.innerText()));
  await page.getByText('shop3.example reports "HTTP 503').first().waitFor();
  claim(!(await page.locator("body").innerText()).includes("shop3.example on shop3"), "the site is named twice");
  await fitsBothScreens(page, "troubled");
  await first.locator("a").first().click();
  await page.waitForURL("**/nodes/shop3.example");
  claim(await page.evaluate(() => document.documentElement.scrollHeight) <= 1800, "its page exceeds two screens");
  await fitsBothScreens(page, "site");
}

async function main() {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), "ephor-sites-"));
  const sites = http.createServer((request, response) => response.writeHead(request.url === broken ? 503 : 200).end());
  await once(sites.listen(0, "127.0.0.1"), "listening");
  const { port: sitePort } = /** @type {import("net").AddressInfo} */ (sites.address());
  const port = execFileSync("python3", ["-Bc", "import ports; print(ports.free_port())"],
    { cwd: path.dirname(__dirname), encoding: "utf8" }).trim();
  const checks = Array.from({ length: COUNT }, (_, i) => `shop${i}.example : { url = "http://127.0.0.1:${sitePort}/${i}"; };`);
  fs.writeFileSync(`${folder}/ephor.conf`, `name = "shops";
    local : { state_dir = "state"; cluster_dir = "cluster"; socket = "ctl.sock"; user = ""; operator_group = ""; canaries = []; };
    http : { listen = [ "127.0.0.1:${port}" ]; };
    defaults : { check : { interval = "${COUNT > 50 ? 2000 : 300}ms"; timeout = "10s"; }; };
    checks : { ${checks.join("\n")} };\n`);
  const daemon = spawn(path.resolve("ephord"), ["-c", `${folder}/ephor.conf`], { stdio: "ignore" });
  const browser = await launch();
  try {
    const url = `http://127.0.0.1:${port}/`;
    await waitFor("all sites are ok", async () =>
      (await fetch(url + "api/v1/status").then((answer) => answer.text(), () => "")).includes("No problems"));
    const page = await browser.newPage({ reducedMotion: "reduce" });
    await page.goto(url);
    await runCases([healthySitesShowTheirTimes, aFailingSiteComesFirstWithoutReloading], (test) => test(page));
  } finally {
    await browser.close();
    if (daemon.kill()) await once(daemon, "close");
    sites.close().closeAllConnections();
    fs.rmSync(folder, { recursive: true, force: true });
  }
}

runTest(main);

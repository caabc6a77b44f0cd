// Graphs in a browser, with an invented past: pointer, keyboard, table, reloading, phones and axe.
"use strict";
const assert = require("node:assert/strict");
const { runCases, runTest, waitFor } = require("../harness/harness.js");
const { audit, launch } = require("./browser.js");
const { Stage } = require("./stage.js");

/** @typedef {import("playwright-core").Page} Page */

/** @param {Page} page @param {string} url @returns {Promise<void>} */
async function showsValues(page, url) {
  await page.goto(`${url}/services/web`);
  const chart = page.locator(".chart", { hasText: "http: Response time" }), readout = chart.locator(".readout");
  const runs = await chart.locator(".mean").evaluateAll((lines) =>
    lines.map((line) => line.getAttribute("d")?.match(/M/g)?.length));
  assert.deepEqual(runs, [1, 1, 2], "three members, of which the last has a gap");
  assert.equal(await chart.locator(".band").count(), 2);
  assert.match(await chart.locator(".thresholds").innerText(), /warning above 150 ms\s*critical above 250 ms/);
  assert.deepEqual(await page.locator(".chart figcaption b").allInnerTexts(), ["Response time", "size"]);
  assert.deepEqual(await page.locator("#graphs .more a").allInnerTexts(), ["http: time_tls", "http: status"]);
  await chart.getByRole("slider").hover({ position: { x: 20, y: 50 } });
  assert.match(await readout.innerText(), /web3\s+[\d.]+ ms/);
  await page.mouse.move(0, 0);
  assert(await readout.isHidden());

  await chart.getByRole("slider").focus();
  await page.keyboard.press("Home");
  await page.keyboard.press("PageUp");
  const { series } = await (await page.request.get(`${url}/api/v1/series?check=web/web1/http`)).json();
  const start = Number(await page.locator(".charts").getAttribute("data-from")) + 12 * 60;
  const point = series[0].points.find((/** @type {{at: string}} */ p) => Date.parse(p.at) === start * 1000);
  const spoken = await chart.getByRole("slider").getAttribute("aria-valuetext") ?? "";
  assert(Math.abs(Number(spoken.match(/web1 ([\d.]+) ms/)?.[1]) - point.avg * 1000) < 0.06, spoken);
  assert.equal(await audit(page, undefined, "#graphs"), "[]");
}

/** @param {Page} page @param {string} url @returns {Promise<void>} */
async function reloadsUnlessPaused(page, url) {
  await page.emulateMedia({ colorScheme: "dark" });
  await page.clock.install();
  await page.goto(`${url}/services/database?range=1h`);
  assert.match(await page.locator("#graphs .moves").innerText(), /database moved from db1 to db2/);
  assert.equal(await page.locator(".chart", { hasText: "queries <all>" }).locator(".move").count(), 1);
  assert.match(await page.locator(".chart", { hasText: "queries <all>" }).locator(".thresholds").innerText(), /failover/);
  assert.equal(await audit(page, undefined, "#graphs"), "[]");
  let reloads = 0;
  page.on("request", (request) => { if (request.resourceType() === "fetch") reloads++; });
  await page.locator("#graphs").evaluate((section) => section.classList.add("old"));
  await page.locator("#hold").click();
  await page.clock.runFor(62000);
  assert.equal(reloads, 0);
  await page.locator("#hold").click();
  await waitFor("the graphs are reloaded", async () => {
    await page.clock.runFor(5000);
    return await page.locator("#graphs.old").count() === 0;
  });
  assert.equal(await page.getByRole("slider").count(), 3);
}

/** @param {Page} page @param {string} url @returns {Promise<void>} */
async function worksOnAPhoneWithoutScript(page, url) {
  await page.goto(`${url}/nodes/web2?lang=de`);
  await page.getByRole("link", { name: "1 Jahr" }).click();
  await page.locator(".chart", { hasText: "Antwortzeit" }).getByRole("link", { name: "Tabelle" }).click();
  await page.waitForLoadState(); // A click does not wait for the end of a long page.
  assert.equal(await page.locator(".chart").count(), 1);
  assert(await page.locator("#graphs tbody tr").count() >= 300);
  assert(await page.evaluate(() => document.documentElement.scrollWidth) <= 320);
  const csv = await page.request.get(url + await page.locator("#graphs").getByText("CSV").getAttribute("href"));
  assert.match(await csv.text(), /^at,check,label,unit,min,avg,max\r\n([^,]+,"web\/web2\/http","time","s"(,[\d.]+){3}\r\n){300,301}$/);
}

runTest(async () => {
  const stage = await Stage.open("./stage", 0, true);
  const browser = await launch();
  try {
    await stage.do("board"); // no results: they would be recorded when the minute ends
    /** @type {string[]} */
    const complaints = [];
    await runCases([showsValues, reloadsUnlessPaused, worksOnAPhoneWithoutScript], async (test) => {
      const isPhone = test === worksOnAPhoneWithoutScript;
      const page = await browser.newPage({ timezoneId: "UTC", javaScriptEnabled: !isPhone,
        viewport: { width: isPhone ? 320 : 1440, height: 900 } });
      page.on("console", (m) => { if (m.type() === "error") complaints.push(m.text()); });
      page.on("pageerror", (e) => complaints.push(String(e)));
      await test(page, stage.url);
      await page.close();
    });
    assert.deepEqual(complaints, []);
  } finally {
    await browser.close();
    await stage.close();
  }
});

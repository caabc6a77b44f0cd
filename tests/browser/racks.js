// A shop with 30 nodes behind two switches, in a browser: the cost of live updates, the map, the wall, and what a phone
// shows first. With "cost" it prints the browser's processor time for the live overview instead.
"use strict";
const { claim, runCases, runTest, waitFor } = require("../harness/harness.js");
const { launch } = require("./browser.js");
const { Stage } = require("./stage.js");

/** @typedef {import("playwright-core").Browser} Browser */
/** @typedef {import("playwright-core").Page} Page */
/** @typedef {{id: string, html: string}} Patch */
/** @typedef {{url: string, nodes: string[], failSwitch(): Promise<void>, close(): Promise<void>,
 *   do(...commands: string[]): Promise<void>}} Racks */

const PHONE = { width: 390, height: 844 };

/** @param {Page} page @param {Racks} stage @returns {Promise<Patch[]>} all later updates */
async function openOverview(page, stage) {
  /** @type {Patch[]} */
  const patches = [];
  const session = await page.context().newCDPSession(page);
  await session.send("Network.enable");
  session.on("Network.eventSourceMessageReceived", (e) => { if (e.eventName === "patch") patches.push(JSON.parse(e.data)); });
  await page.goto(stage.url);
  await page.waitForSelector("#live.on");
  await changeNode(page, stage, "first");
  await waitFor("the browser reports that update", async () => patches.some(({ html }) => html.includes("first change")));
  patches.length = 0;
  return patches;
}

/** Returns when the page shows it, and so all earlier changes. @param {Page} page @param {Racks} stage @param {string} word */
async function changeNode(page, stage, word) {
  await stage.do(`channel app01 0 ${word} change`);
  await page.locator("#nodes tr", { hasText: `${word} change` }).waitFor();
}

/** @param {Page} page @param {Racks} stage */
async function updatesAreFew(page, stage) {
  const patches = await openOverview(page, stage);
  await stage.do(...stage.nodes.map((node) => `rtt ${node} 2`));
  for (const word of ["second", "third", "fourth", "fifth"]) await changeNode(page, stage, word);
  const nodes = patches.filter(({ id }) => id.startsWith("node")).length;
  claim(nodes <= 5, `five changes and new round-trip times cause ${nodes} updates: ${patches.map(({ id }) => id).join()}`);
}

/** During an outage in a short history, uptime falls with every second. @param {Page} page @param {Racks} stage */
async function uptimeCausesFewUpdates(page, stage) {
  const began = Date.now(), patches = await openOverview(page, stage), seen = new Set();
  await waitFor("the uptime falls", async () => {
    seen.add((await (await fetch(stage.url + "/services.json?service=images-api")).json()).services[0].day);
    await changeNode(page, stage, `${Date.now()}`);
    return seen.size >= 5;
  });
  const row = await page.locator("#services tr", { hasText: "images-api" }).getAttribute("id");
  const rows = patches.filter(({ id }) => id === row).map(({ html }) => html.replace(/[\d.]+ %/, ""));
  const count = rows.length - new Set(rows).size, minutes = Math.floor(Date.now() / 60000) - Math.floor(began / 60000);
  claim(count <= minutes, `a falling uptime alone causes ${count} updates`);
}

/** @param {Page} page @param {Racks} stage */
async function updatesShareAFrame(page, stage) {
  await page.addInitScript(() => {
    Object.assign(window, { EventSource: class extends EventTarget {
      constructor() { super(); Object.assign(window, { events: this }); }
      close() { /* there is no connection */ }
    } });
  });
  await page.goto(stage.url);
  const batches = await page.evaluate(async () => {
    /** @type {number[]} */
    const sizes = [];
    new MutationObserver((records) => sizes.push(records.filter((r) => r.target.nodeName === "TBODY").length))
      .observe(document.body, { childList: true, subtree: true });
    await new Promise(requestAnimationFrame);
    for (const row of document.querySelectorAll("#nodes tbody tr, #hosts tbody tr")) {
      const data = JSON.stringify({ id: row.id, html: row.outerHTML.replace("</td>", "new</td>") });
      Reflect.get(window, "events").dispatchEvent(new MessageEvent("patch", { data }));
      await Promise.resolve(); // the observer runs
    }
    await new Promise(requestAnimationFrame);
    return sizes.filter((size) => size > 0);
  });
  claim(batches.join() === "32", `32 rows are replaced in batches of ${batches.join()}`);
}

/** @param {Page} page @param {Racks} stage */
async function mapIsReadable(page, stage) {
  await page.setViewportSize(PHONE);
  for (const where of ["/map", "/map?service=database", "/map?state=!ok"]) {
    await page.goto(stage.url + where);
    const [inView, overlaps] = await page.locator(".map").evaluate((map) => {
      /** @param {string} selector */
      const boxes = (selector) => [...map.querySelectorAll(selector)].map((e) => e.getBoundingClientRect());
      const frame = map.getBoundingClientRect(), labels = boxes(".relation");
      return [boxes("a").filter((b) => b.left >= frame.left && b.right <= frame.right && b.top < frame.top + 400).length,
        labels.filter((a) => labels.some((b) => a !== b && a.left < b.right && b.left < a.right &&
          a.top < b.bottom && b.top < a.bottom)).length];
    });
    claim(inView >= 3, `${where} opens on an empty corner`);
    claim(overlaps === 0, `${where}: ${overlaps} labels overlap`);
  }
}

/** @param {Page} page @param {Racks} stage */
async function problemsComeFirst(page, stage) {
  await page.setViewportSize(PHONE);
  for (const where of ["/services/database", "/nodes/switch2", "/nodes/web2"]) {
    await page.goto(stage.url + where);
    const tops = await page.locator("#problems, #checks, #graphs").evaluateAll((all) =>
      all.map((section) => section.id + (section.getBoundingClientRect().top < 300 ? " at the top" : "")));
    claim(tops.join() === "problems at the top,checks,graphs", `${where} has ${tops.join()}`);
  }
  await page.goto(stage.url);
  const folded = await page.locator("#problems summary").first().innerText();
  claim(/consequences \(7 services are down\)/.test(folded), "the row of the switch says only: " + folded);
  await page.goto(stage.url + "/checks/web/web1/http");
  const values = await page.locator("#answer tbody").innerText();
  claim(/12 ms\s+Warning\s*above 1 s|12 ms\s+above 1 s/.test(values), "thresholds have no unit: " + values);
}

/** @param {Page} page @param {Racks} stage */
async function wallFits(page, stage) {
  await stage.do(...[1, 3, 5, 7].map((i) => `opinion node/app0${i}/disk 1 /srv/${"long/".repeat(20)} is 9${i}% full`));
  await page.setViewportSize({ width: 1920, height: 1080 });
  await page.goto(stage.url + "/?view=wall");
  await page.locator("#problems .rest").waitFor();
  const height = await page.evaluate(() => document.documentElement.scrollHeight);
  claim(height <= 1080, `the wall is ${height} pixels high`);
  claim(await page.locator(".tiles li").count() === 40, "the wall omits services");
  claim(await page.locator("#problems .dim").evaluateAll((all) => all.every((e) => e.scrollWidth <= e.clientWidth)),
    "the number of consequences is cut");
}

/** Each node reports a new round-trip time every 2.5 s. @param {Browser} browser @param {Racks} stage */
async function printCost(browser, stage) {
  const SECONDS = 15, page = await browser.newPage({ viewport: { width: 1440, height: 900 } });
  const patches = await openOverview(page, stage), session = await browser.newBrowserCDPSession();
  const used = async () => (await session.send("SystemInfo.getProcessInfo")).processInfo.reduce((sum, p) => sum + p.cpuTime, 0);
  await page.waitForTimeout(5000); // the start of the browser is not measured
  const before = await used(), start = Date.now(), count = stage.nodes.length;
  for (let i = 0; Date.now() - start < SECONDS * 1000; i++) {
    await stage.do(`rtt ${stage.nodes[i % count]} ${1 + Math.floor(i / count) % 3}`);
    await new Promise((resolve) => { setTimeout(resolve, 2500 / count); });
  }
  console.log(`${((await used() - before) * 1e5 / (Date.now() - start)).toFixed(1)} % of a core, ${patches.length} updates`);
}

async function main() {
  const stage = /** @type {Racks} */ (/** @type {unknown} */ (await Stage.openRacks()));
  const browser = await launch();
  try {
    if (process.argv[2] === "cost") await printCost(browser, stage);
    else {
      const cases = [updatesAreFew, updatesShareAFrame, mapIsReadable, uptimeCausesFewUpdates, problemsComeFirst, wallFits];
      await runCases(cases, async (test) => {
        if (test === mapIsReadable) await stage.failSwitch();
        const page = await browser.newPage({ timezoneId: "UTC" });
        await test(page, stage);
        await page.close();
      });
    }
  } finally {
    await browser.close();
    await stage.close();
  }
}

runTest(main);

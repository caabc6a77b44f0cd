// The map, the wall display, availability and the public page in a browser. With "pictures" and a number of further
// services, pictures of them in screenshots/ instead. SHOTS=1440-light takes only those of that size and scheme.
"use strict";
const { execFileSync } = require("child_process");
const fs = require("fs");
const os = require("os");
const path = require("path");
const { claim, runCases, runTest, waitFor } = require("../harness/harness.js");
const { audit, launch, takePictures } = require("./browser.js");
const { Stage } = require("./stage.js");

/** @typedef {import("playwright-core").Browser} Browser */
/** @typedef {import("playwright-core").Page} Page */
/** @typedef {{url: string, fill(): Promise<void>, trouble(): Promise<void>, close(): Promise<void>,
 *   do(...commands: string[]): Promise<void>, post(where: string, what: object): Promise<number>}} Shop */

const WALL = "/?view=wall", HOUR = 3600000;
const PAGES = ["/map", WALL, "/availability", "/availability/web", "/public/"];
const PICTURED = [...PAGES, "/map?service=database", "/forecast/nodes/db1", "/nodes/db1"];

/** A shop with a history, problems and announcements. @param {string} folder @param {number} more */
async function openShop(folder, more) {
  Object.assign(process.env, { EPHOR_STAGE_COMPLETE: "1", EPHOR_STAGE_HISTORY: folder });
  const open = async () => {
    const shop = /** @type {Shop} */ (/** @type {unknown} */ (await Stage.open("./stage", more)));
    await shop.do("rules now");
    await shop.fill();
    await waitFor("the history has the services", async () =>
      (await (await fetch(shop.url + "/api/v1/availability?service=web")).text()).includes('"web"'));
    return shop;
  };
  await (await open()).close();
  execFileSync("python3", [path.join(__dirname, "made_up_history.py"), path.join(folder, "archive.db"), "web"]);
  const stage = await open();
  await stage.trouble();
  for (const body of [
    { title: "Slow product search", text: "Searches take longer than usual.", services: ["search"] },
    { number: 1, state: "resolved", text: "A new index is in use, and searches are fast again." },
    { title: "Delayed e-mail", text: "Order confirmations arrive late. We are looking into it.", services: ["mail"] },
    { number: 2, state: "identified", text: "A full queue holds messages back. No message is lost." },
    { title: "Database upgrade", text: "Signing in is not possible for up to ten minutes.", services: ["database", "web"],
      from_ms: Date.now() + 50 * HOUR, for_ms: 2 * HOUR },
  ]) claim(await stage.post("/api/v1/announce", body) === 200, "not announced: " + body.text);
  return stage;
}

/** @param {Page} page @param {string} where @param {string[] | undefined} runOnly */
async function claimAccessible(page, where, runOnly) {
  const found = await audit(page, runOnly);
  claim(found === "[]", `${where}: axe finds ${found}`);
}

/** @param {Browser} browser @param {Shop} stage */
async function areAccessible(browser, stage) {
  const page = await browser.newPage({ viewport: { width: 1440, height: 900 }, reducedMotion: "reduce" });
  page.on("console", (message) => claim(!["error", "warning"].includes(message.type()), message.text()));
  page.on("pageerror", (error) => claim(false, String(error)));
  for (const where of PAGES) {
    await page.emulateMedia({ colorScheme: "light" });
    await page.goto(stage.url + where);
    await claimAccessible(page, where, undefined);
    await page.emulateMedia({ colorScheme: "dark" });
    await claimAccessible(page, where + ", dark", ["color-contrast"]);
  }
  await page.close();
}

/** @param {Browser} browser @param {Shop} stage */
async function workWithoutScript(browser, stage) {
  const page = await browser.newPage({ javaScriptEnabled: false, viewport: { width: 320, height: 640 } });
  for (const where of PICTURED) {
    await page.goto(stage.url + where);
    const width = await page.evaluate(() => document.documentElement.scrollWidth);
    claim(width <= 320, `${where} is ${width} wide on a screen of 320`);
  }
  await page.goto(stage.url + "/map");
  await page.locator('.map a[href="/map?node=db1"]').click();
  const names = await page.locator(".map .name").allTextContents();
  claim(names.includes("web") && names.includes("switch2") && !names.includes("cache"), "the focus shows " + names.join());
  await page.setViewportSize({ width: 1920, height: 1080 });
  await page.goto(stage.url + WALL);
  claim(await page.evaluate(() => document.documentElement.scrollHeight) <= 1080, "the wall does not fit on the screen");
  claim(await page.locator('meta[http-equiv="refresh"]').count() === 1, "the wall does not reload");
  claim(!await page.locator("#wall-stale").isVisible(), "a fresh wall is covered");
  await page.evaluate(() => document.getAnimations().forEach((animation) => animation.finish()));
  claim(await page.locator("#wall-stale").isVisible(), "a wall that is not reloaded looks current");
  await page.close();
}

/** @param {Browser} browser @param {Shop} stage */
async function showTheirAge(browser, stage) {
  const page = await browser.newPage();
  await page.clock.install();
  await page.goto(stage.url + WALL);
  await page.waitForSelector('body[data-wall="live"]');
  claim((await page.locator(".tiles li").first().innerText()).includes("critical"), "the worst service is not first");
  await stage.do("lose");
  await page.locator("#wall-frozen").waitFor();
  await stage.do("again");
  await page.locator("#wall-frozen").waitFor({ state: "hidden" });
  await page.route("**/events?*", (route) => route.abort());
  await page.clock.fastForward(41000);
  await page.locator("#wall-stale").waitFor();
  await page.unroute("**/events?*");
  await page.clock.fastForward(11000);
  await page.locator("#wall-stale").waitFor({ state: "hidden" });
  await page.goto(stage.url + "/public/");
  claim(!await page.locator("#stale").isVisible(), "a fresh public page warns");
  await page.clock.fastForward(HOUR);
  await page.locator("#stale").waitFor();
  await page.close();
}

/** @param {Browser} browser @param {Shop} stage @param {string} more */
async function takeAllPictures(browser, stage, more) {
  await waitFor("the public page has the history", async () => (await (await fetch(stage.url + "/public/")).text()).includes("<details"));
  for (const colorScheme of /** @type {const} */ (["light", "dark"])) {
    const page = await browser.newPage({ colorScheme });
    for (const where of process.argv.length > 4 ? process.argv.slice(4) : PICTURED) {
      await page.goto(stage.url + where);
      if (where === WALL) await page.waitForSelector('body[data-wall="live"]');
      await takePictures(page, `${where}-${more}`, colorScheme, process.env.SHOTS);
    }
    await page.goto(stage.url + "/availability/web");
    await page.pdf({ path: "screenshots/availability.pdf", format: "A4" });
  }
}

async function main() {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), "ephor-history-")), more = process.argv[3] ?? "0";
  const stage = await openShop(folder, Number(more));
  const browser = await launch();
  try {
    if (process.argv[2] === "pictures") {
      await takeAllPictures(browser, stage, more);
    } else {
      await runCases([workWithoutScript, areAccessible, showTheirAge], (test) => test(browser, stage));
    }
  } finally {
    await browser.close();
    await stage.close();
    fs.rmSync(folder, { recursive: true, force: true });
  }
}

runTest(main);

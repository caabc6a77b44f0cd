// Pictures of the pages in screenshots/SERVICES/, for people who change them: pictures.js [PATH...]
// SHOTS=1440-light takes only those of that size and scheme, SERVICES="6 200" only those of these clusters.
// PAGE_LANGUAGE=de takes them in German. AUDIT=1 also runs axe-core on each page, and fails if it finds anything.
"use strict";
const { audit, launch, takePictures } = require("./browser.js");
const { Stage } = require("./stage.js");

process.env.EPHOR_STAGE_TOKEN = "a token, so that the forms are shown";
const SHOP_SERVICES = 6;
// With each page of the navigation, and the newest report.
const DETAILS = ["/services/database", "/nodes/web2", "/vips/web-ip1", "/checks/web/web2/http", "/silence/web%20on%20web2",
  "/forecast/nodes/db1", "/availability/web", "/acknowledge", "/reports", "/search?q=web", "/?view=wall", "/services/none"];

const allPages = async (stage) => {
  const text = await (await fetch(stage.url + "/events", { headers: { Accept: "text/html" } })).text();
  const listed = [...text.match(/<nav.*<\/nav>/)[0].matchAll(/href="([^"]*)"/g)].map((m) => m[1]);
  return [...listed, ...DETAILS, ...text.match(/\/reports\/\d+/) ?? []];
};

async function pictureCluster(browser, services) {
  const stage = await Stage.open("./stage_pictures", services - SHOP_SERVICES, true);
  await stage.fill();
  await stage.trouble();
  const wanted = process.argv.length > 2 ? process.argv.slice(2) : await allPages(stage);
  for (const colorScheme of ["light", "dark"].filter((s) => !process.env.SHOTS || process.env.SHOTS.endsWith(s))) {
    const page = await browser.newPage({ colorScheme, locale: process.env.PAGE_LANGUAGE ?? "en", timezoneId: "UTC",
      reducedMotion: "reduce" });
    for (const where of wanted) {
      await page.goto(stage.url + where);
      if (await page.locator("body:not([data-still]) #banner").count()) await page.waitForSelector("#live.on", { state: "attached" });
      await takePictures(page, where, colorScheme, process.env.SHOTS, `screenshots/${services}`);
      const found = process.env.AUDIT ? await audit(page) : "[]";
      if (found === "[]") continue;
      console.log(`${where}, ${services} services, ${colorScheme}: axe finds ${found}`);
      process.exitCode = 1;
    }
    await page.close();
  }
  await stage.close();
}

(async () => {
  const browser = await launch();
  for (const services of (process.env.SERVICES ?? "6 200 10000").split(" ")) await pictureCluster(browser, Number(services));
  await browser.close();
})().catch((e) => { console.error(e); process.exit(1); });

// Pictures of the pages in screenshots/, for people who change them: pictures.js [PATH...]
// SHOTS=1440-light takes only those of that size and scheme.
"use strict";
const { launch, takePictures } = require("./browser.js");
const { Stage } = require("./stage.js");

const PAGES = ["/", "/services", "/services/database", "/nodes/web2", "/checks/web/web2/http", "/vips", "/checks",
  "/events", "/cluster", "/config", "/?view=wall"];

(async () => {
  const wanted = process.argv.length > 2 ? process.argv.slice(2) : PAGES;
  const stage = await Stage.open("./stage_pictures", 0, true);
  const browser = await launch();
  await stage.fill();
  await stage.trouble();
  for (const colorScheme of ["light", "dark"]) {
    const page = await browser.newPage({ colorScheme });
    for (const where of wanted) {
      await page.goto(stage.url + where);
      await page.waitForSelector("#live.on");
      await takePictures(page, where, colorScheme, process.env.SHOTS);
    }
    await page.close();
  }
  await browser.close();
  await stage.close();
})().catch((e) => { console.error(e); process.exit(1); });

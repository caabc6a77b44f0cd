// Debian's browser, driven.
"use strict";
const fs = require("fs");
const { chromium } = require("playwright-core");

const SIZES = [[320, 640], [768, 1024], [1440, 900]];
// The shell without a user interface needs half the processor time.
const executablePath = ["/usr/bin/chromium-headless-shell", "/usr/bin/chromium"].find(fs.existsSync);
exports.launch = () => chromium.launch({ executablePath, args: ["--no-sandbox", "--disable-gpu"] });

// What axe-core finds on an open page, as JSON; by these rules, or by all. The page's policy forbids scripts in it;
// the debugger may run one.
exports.audit = async (page, rules, within = "") => {
  const axe = fs.readFileSync(require.resolve("axe-core/axe.min.js"), "utf8");
  const options = JSON.stringify({ preload: false, resultTypes: ["violations"], ...(rules && { runOnly: rules }) });
  const session = await page.context().newCDPSession(page);
  const { result } = await session.send("Runtime.evaluate", { expression: `${axe};axe.run(${within ? JSON.stringify(within) : "document"}, ${options}).then((r) =>
    JSON.stringify(r.violations.map((v) => [v.id, v.nodes[0].html, v.nodes[0].failureSummary])))`,
    awaitPromise: true, returnByValue: true });
  await session.detach();
  return result.value;
};

// "/services/web" -> "services-web"
const nameOf = (where) => where.replace(/\W+/g, "-").replace(/^-|-$/g, "") || "overview";

// Pictures of an open page in screenshots/NAME-WIDTH-SCHEME.png, in all sizes; only: "1440-light".
exports.takePictures = async (page, where, scheme, only, folder = "screenshots") => {
  fs.mkdirSync(folder, { recursive: true });
  for (const [width, height] of SIZES) {
    if (only && only !== scheme && only !== `${width}-${scheme}`) continue;
    await page.setViewportSize({ width, height });
    await page.screenshot({ path: `${folder}/${nameOf(where)}-${width}-${scheme}.png`, fullPage: true });
  }
};

#!/usr/bin/env python3
"""Renews doc/status-page.png with a real failover in the lab, and prints the output of "why" for README.md.

Run it as root in the build directory, after "make pictures" has installed the browser's driver there.
"""
import os
import subprocess
import sys

from cluster import Cluster
from lab import HERE, TOP, Lab, wait_for

SCREENSHOT = """(async ([driver, url, path]) => {
  const browser = await require(driver).launch();
  const page = await browser.newPage({ viewport: { width: 1280, height: 630 }, locale: "en", reducedMotion: "reduce" });
  await page.goto(url);
  await page.waitForSelector("#live.on", { state: "attached" });
  await page.screenshot({ path });
  await browser.close();
})(process.argv.slice(1))"""


def main() -> None:
    if "LAB_CONTAINED" not in os.environ:
        os.execv(f"{HERE}/contained.sh", ["contained.sh", str(os.getppid()), sys.executable, __file__])
    lab = Lab(os.getcwd())
    lab.env["LAB_CONTROLLERS"] = "3"
    lab.up()
    cluster = Cluster(lab, 3)
    cluster.form()
    lab.settled()
    wait_for("each check has a result", lambda: "unknown" not in lab.ctl("checks").stdout)
    lab.lab("break-service", 1)
    lab.client_reaches("n2")
    wait_for("all controllers see the failure", lambda: "c1, c2 and c3" in lab.ctl("why", "web").stdout)
    subprocess.run(["node", "-e", SCREENSHOT, f"{TOP}/tests/browser/browser.js", f"http://127.0.0.1:{lab.port}/",
                    f"{TOP}/doc/status-page.png"], check=True,
                   env=dict(os.environ, NODE_PATH=f"{lab.build}/npm-modules/node_modules"))
    print(lab.ctl("why", "web").stdout)


if __name__ == "__main__":
    main()

"use strict";
/* The page is complete without this. It shows times in the reader's zone, fetches the page again each minute, and
 * warns when the page is old: an exported copy stays online when its source has failed. */
(() => {
  const STALE_MS = 10 * 60 * 1000, REFRESH_MS = 60 * 1000;
  const language = document.documentElement.lang;
  const format = new Intl.DateTimeFormat(navigator.language.startsWith(language) ? navigator.language : language, {
    year: "numeric", month: "short", day: "numeric", hour: "numeric", minute: "2-digit", timeZoneName: "short",
  });

  const update = () => {
    document.querySelectorAll("time").forEach((time) => { time.textContent = format.format(new Date(time.dateTime)); });
    const made = document.querySelector("#updated time"), warning = document.getElementById("stale");
    if (made instanceof HTMLTimeElement && warning) warning.hidden = Date.now() - Date.parse(made.dateTime) < STALE_MS;
  };

  const refresh = async () => {
    const main = document.querySelector("main");
    try {
      const response = await fetch(location.href, { cache: "no-cache", signal: AbortSignal.timeout(REFRESH_MS / 2) });
      const fresh = new DOMParser().parseFromString(await response.text(), "text/html").querySelector("main:has(#updated)");
      if (response.ok && main && fresh) {
        const old = main.querySelectorAll("details");
        fresh.querySelectorAll("details").forEach((details, i) => { details.open = Boolean(old[i]?.open); });
        main.replaceWith(fresh);
      }
    } catch { /* the page stays, and ages */ }
    update();
  };

  update();
  setInterval(refresh, REFRESH_MS);
})();

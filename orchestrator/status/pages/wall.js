"use strict";
/* The wall display: its clock, the age of its data, and the cover when the controller is silent. page.js reports each
 * second for how long it has been; a controller sends something at least every 15 s. */
(() => {
  const STALE_S = 35;
  document.addEventListener("tick", (event) => {
    const clock = document.getElementById("wall-clock"), age = document.getElementById("wall-age");
    if (!clock || !age || !(event instanceof CustomEvent)) return;
    const silent = Number(event.detail);
    const timeZone = clock.dataset.zone || undefined;
    clock.textContent = new Date().toLocaleTimeString(document.documentElement.lang, { timeZone, hourCycle: "h23" });
    age.textContent = age.dataset.text + " " + (silent < 120 ? silent + " s" : Math.floor(silent / 60) + " min");
    document.body.dataset.wall = silent > STALE_S ? "stale" : "live";
  });
})();

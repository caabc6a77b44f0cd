"use strict";
/* Graphs are complete without this. It shows the values under the pointer or at the position that
 * the arrow keys select, and reloads the graphs each minute. */
(() => {
  const REFRESH_MS = 60000;

  /**
   * @param {string} tag
   * @param {string} className
   * @param {...(Node|string)} children
   * @returns {HTMLElement}
   */
  const create = (tag, className, ...children) => {
    const element = document.createElement(tag);
    element.className = className;
    element.append(...children);
    return element;
  };

  /**
   * @param {string} zone
   * @returns {Intl.DateTimeFormat}
   */
  const timeFormat = (zone) => {
    /** @type {Intl.DateTimeFormatOptions} */
    const options = { year: "numeric", month: "short", day: "numeric", hour: "2-digit", minute: "2-digit",
      hourCycle: "h23", timeZoneName: "short" };
    try {
      return new Intl.DateTimeFormat(document.documentElement.lang, { ...options, timeZone: zone });
    } catch { /* the browser does not know the zone */
      return new Intl.DateTimeFormat(document.documentElement.lang, options);
    }
  };

  /**
   * One line of the readout.
   * @param {HTMLElement} key its entry in the legend
   * @param {string} point "avg,min,max", "avg" or ""
   * @param {string} none the text for a gap
   * @returns {HTMLElement}
   */
  const describePoint = (key, point, none) => {
    const [avg, min, max] = point.split(","), unit = key.dataset.unit ?? "";
    return create("p", key.className, key.querySelector("svg")?.cloneNode(true) ?? "",
      `${key.querySelector("a")?.textContent} `, create("b", "", point ? `${avg}${unit} ` : none),
      min ? create("span", "dim", `(${min} \u2013 ${max})`) : "");
  };

  /**
   * To assistive technology a plot is a slider over time, whose value is the readout.
   * @param {HTMLElement} plot
   * @param {DOMStringMap} grid from, step, zone and none
   * @returns {void}
   */
  const enhance = (plot, grid) => {
    const keys = [...plot.parentElement?.querySelectorAll("li") ?? []];
    const lines = keys.map((key) => (key.dataset.values ?? "").split(";"));
    const count = lines[0].length, step = Number(grid.step), format = timeFormat(grid.zone ?? "UTC");
    const cursor = create("div", "cursor"), readout = create("div", "readout");
    let selected = count - 1;

    /** @param {number} point @param {boolean} isVisible @returns {void} */
    const select = (point, isVisible) => {
      selected = Math.max(0, Math.min(count - 1, point));
      const from = Number(grid.from) + selected * step, x = (selected + 0.5) / count * plot.clientWidth;
      const moves = [...plot.querySelectorAll(".move")].filter((move) =>
        Math.floor((Number(move.getAttribute("data-at")) - from) / step) === 0);
      const rows = [create("p", "dim", format.format(from * 1000)),
        ...keys.map((key, i) => describePoint(key, lines[i][selected], grid.none ?? "")),
        ...moves.slice(0, 5).map((move) => create("p", "", move.textContent ?? ""))];
      readout.replaceChildren(...rows);
      plot.setAttribute("aria-valuenow", String(selected));
      plot.setAttribute("aria-valuetext", rows.map((row) => row.textContent?.trim()).join("; "));
      cursor.hidden = readout.hidden = !isVisible;
      const left = x > plot.clientWidth / 2 ? x - 12 - readout.offsetWidth : x + 12;
      cursor.style.left = `${x}px`;
      readout.style.left = `${Math.min(Math.max(left, -40), plot.clientWidth + 16 - readout.offsetWidth)}px`;
    };
    /** @param {PointerEvent} e @returns {void} */
    const follow = (e) =>
      select(Math.floor((e.clientX - plot.getBoundingClientRect().left) / plot.clientWidth * count), true);

    plot.tabIndex = 0;
    plot.setAttribute("role", "slider");
    plot.setAttribute("aria-label", plot.firstElementChild?.getAttribute("aria-label") ?? "");
    plot.setAttribute("aria-valuemin", "0");
    plot.setAttribute("aria-valuemax", String(count - 1));
    plot.append(cursor, readout);
    select(selected, false);
    plot.addEventListener("pointermove", follow);
    plot.addEventListener("pointerdown", follow);
    plot.addEventListener("pointerleave", (e) => { if (e.pointerType !== "touch") select(selected, false); });
    plot.addEventListener("focus", () => select(selected, true));
    plot.addEventListener("blur", () => select(selected, false));
    plot.addEventListener("keydown", (e) => {
      /** @type {Record<string, number|undefined>} */
      const distances = { ArrowLeft: -1, ArrowDown: -1, ArrowRight: 1, ArrowUp: 1, PageDown: -12, PageUp: 12,
        Home: -count, End: count, Escape: 0 };
      const distance = distances[e.key];
      if (distance === undefined || e.altKey || e.ctrlKey || e.metaKey) return;
      e.preventDefault();
      select(selected + distance, distance !== 0);
    });
  };

  /** @returns {void} */
  const enhanceAll = () => {
    const charts = document.querySelector("#graphs .charts");
    if (!(charts instanceof HTMLElement)) return;
    for (const plot of charts.querySelectorAll(".plot")) if (plot instanceof HTMLElement) enhance(plot, charts.dataset);
  };

  /**
   * Not while updates are paused, or while the reader inspects or selects values.
   * @returns {boolean}
   */
  const mayRefresh = () => {
    const section = document.getElementById("graphs"), selection = getSelection();
    return section !== null && !document.hidden && document.querySelector("#live.on") !== null &&
      section.querySelector(":focus-visible, .readout:not([hidden]), table:hover") === null &&
      !(selection && !selection.isCollapsed && selection.containsNode(section, true));
  };

  /** @returns {Promise<void>} */
  const refresh = async () => {
    const response = await fetch(location.href, { headers: { Accept: "text/html" }, signal: AbortSignal.timeout(20000) });
    const fresh = new DOMParser().parseFromString(await response.text(), "text/html").getElementById("graphs");
    if (!fresh || !mayRefresh()) return;
    document.getElementById("graphs")?.replaceWith(fresh);
    enhanceAll();
  };

  document.addEventListener("DOMContentLoaded", () => {
    if (!document.getElementById("graphs")) return;
    let refreshed = Date.now();
    enhanceAll();
    setInterval(() => {
      if (Date.now() - refreshed < REFRESH_MS || !mayRefresh()) return;
      refreshed = Date.now();
      refresh().catch(() => { /* the header shows that the connection is lost */ });
    }, 2000);
  });
})();

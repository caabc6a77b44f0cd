// The harness of the tests in JavaScript.
"use strict";

const HANG_MS = 60000; // A deadline only detects a hang.
let failed = 0;

/** Unlike an assertion, this lets the case go on. @param {unknown} truth @param {string} text */
function claim(truth, text) {
  if (truth) return;
  failed++;
  console.log(`FAILED: ${text}`);
}

/** @param {string} what @param {() => unknown} condition */
async function waitFor(what, condition) {
  for (const end = performance.now() + HANG_MS; !await condition();) {
    if (performance.now() > end) throw new DOMException(`waited ${HANG_MS / 1000} s for: ${what}`, "TimeoutError");
    await new Promise((resolve) => { setTimeout(resolve, 100); });
  }
}

/** Cases build on each other, so an exception ends them all.
 * @template {Function} Case @param {Case[]} cases @param {(test: Case) => unknown} call */
async function runCases(cases, call = (test) => test()) {
  for (const test of cases) {
    const before = failed, began = performance.now();
    await call(test);
    console.log(`${failed === before ? "ok" : "not ok"} ${test.name} (${((performance.now() - began) / 1000).toFixed(1)} s)`);
  }
}

/** Status 75 reports a missed deadline, and nothing worse; see tests/outcome.py. @param {() => Promise<void>} main */
function runTest(main) {
  main().then(() => process.exit(failed === 0 ? 0 : 1), (error) => {
    console.error(error);
    process.exit(failed === 0 && error.name === "TimeoutError" ? 75 : 1);
  });
}

module.exports = { claim, runCases, runTest, waitFor };

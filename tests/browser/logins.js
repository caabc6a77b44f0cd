// Logins and acknowledgement links, with a real browser, a real OpenID provider and two controllers.
"use strict";
const assert = require("assert/strict");
const fs = require("fs");
const http = require("http");
const os = require("os");
const { runCases, runTest, waitFor } = require("../harness/harness.js");
const { audit, launch, takePictures } = require("./browser.js");
const { Controller, freePorts } = require("./login_cluster.js");
const { resign, start } = require("./login_provider.js");
/** @typedef {import("playwright-core").Page} Page */

const PROXY_SECRET = "the-secret-of-the-proxy-0123456789";
const DOWNTIME = "what=downtime&object=n1&for=1h";
const work = fs.mkdtempSync(`${os.tmpdir()}/ephor-logins-`);
const [hookPort, providerPort, ...ports] = freePorts(6);
const c1 = new Controller(work, "c1", ports[0], hookPort), c2 = new Controller(work, "c2", ports[1], hookPort);
/** @type {Awaited<ReturnType<typeof start>>} */ let provider;
/** @type {import("playwright-core").Browser} */ let browser;
/** @type {Page} */ let alice;
/** @type {{kind: string, ack_url: string, items: {object: string}[]}[]} */ const notices = [];

// It receives notifications. Its page is that of another site, with a form for Ephor.
const neighbour = http.createServer(async (request, answer) => {
  let body = "";
  for await (const part of request) body += part;
  if (body) notices.push(JSON.parse(body));
  answer.setHeader("Content-Type", "text/html").end(`<form method="post" action="${c1.url}${request.url}"><input name="what"
    value="downtime"><input name="object" value="web"><input name="for" value="1h"><button>Go</button></form>`);
}).listen(hookPort, "127.0.0.1");

const settings = (more = "", client = 'client_id = "ephor"; secret_file = "client";') => `login : { key_file = "login_key";
  read = [ "staff" ]; operate = [ "on call" ]; admin = [ "owners" ]; proxy : { secret_file = "proxy"; }; ${more}
  oidc : { issuer = "${provider.url}"; tls_ca = "${c1.dir}/https.crt"; ${client} }; };`;
const journal = () => c1.ctl("journal", "-n", "500", "--consistent", "--json");
/** @param {number} status */
const setCheck = (status) => { fs.writeFileSync(`${work}/next`, `exit ${status}`); fs.renameSync(`${work}/next`, `${work}/check`); };
/** @param {Page} page */
const sessionOf = async (page) => (await page.context().cookies(c1.url)).map((c) => `${c.name}=${c.value}`).join("; ");
/** @param {Page} page @param {string} text */
const sees = (page, text) => page.locator("body").getByText(text).first().waitFor();
/** @param {import("playwright-core").BrowserContextOptions} options */
const newPage = (options = {}) => browser.newPage({ ignoreHTTPSErrors: true, ...options });

/** @param {ReturnType<typeof c1.ask>} asked @param {number} status */
async function expect(asked, status, text = "") {
  const answer = await asked;
  assert.ok(answer.status === status && answer.text.includes(text), `wanted ${status} ${text}, got ${JSON.stringify(answer)}`);
  return answer;
}

/** @param {Page} page @param {string} name */
async function isAccessible(page, name) {
  await page.waitForLoadState();
  assert.equal(await audit(page), "[]", name);
  if (process.env.PICTURES) await takePictures(page, name, "light");
}

/** @param {Page} page @param {string} name */
async function logIn(page, name) {
  await page.goto(`${c1.url}/silence/n1`);
  await page.click("main >> text='Log in'");
  await page.fill("[name=login]", name);
  await page.fill("[name=password]", "any");
  await page.click("text='Sign-in' >> nth=-1");
  await page.click("text='Continue'");
  await page.waitForURL(`${c1.url}/**`);
  return page;
}

/** The first half of a login, with Alice's session at the provider. */
async function begin(back = "/") {
  const { location, cookie } = await expect(c1.ask(`/login?back=${encodeURIComponent(back)}`), 303);
  const callback = new URL((await alice.request.get(location, { maxRedirects: 0 })).headers().location);
  return { callback, finish: () => c1.ask(callback.href, { cookie }) };
}

/** @param {number} status @param {string} kind */
async function notified(status, kind) {
  notices.length = 0;
  setCheck(status);
  // Controllers whose settings for logins differ are notified, too.
  const find = () => notices.find((notice) => notice.kind === kind && notice.items.some((item) => item.object === "web"));
  await waitFor(kind, () => find() !== undefined);
  return find()?.ack_url ?? "";
}

async function setUp() {
  provider = await start(providerPort, { cert: c1.read("https.crt"), key: c1.read("https.key") }, [`${c1.url}/login/callback`]);
  setCheck(0);
  c2.base = c2.base.replace(c2.url, c1.url); // as behind a virtual address
  for (const c of [c1, c2]) {
    c.write("login_key", `the-key-of-both-controllers-0123456789${c === c1 ? "\n" : " \r\n"}`);
    c.write("client", provider.secret);
    c.write("proxy", PROXY_SECRET);
    await c.configure(settings());
  }
  c1.ctl("cluster", "init", "c1", `127.0.0.1:${ports[2]}`, "--dir", `${c1.dir}/cluster`);
  await c1.start();
  c1.ctl("cluster", "add", "c2", `127.0.0.1:${ports[3]}`, "--learner", "--dir", `${c1.dir}/cluster`, "--out", `${work}/bundle`);
  assert.match(c1.read("../bundle"), /# file login_key 600/);
  c2.ctl("cluster", "join", `${work}/bundle`, "--dir", `${c2.dir}/cluster`, "--state-dir", `${c2.dir}/state`);
  await c2.start();
  browser = await launch();
}

async function peopleActWithinTheirRoles() {
  alice = await newPage();
  assert.equal((await alice.goto(c1.url))?.status(), 401);
  assert.doesNotMatch(await alice.content(), /hidden-name/);
  await isAccessible(alice, "login");
  await logIn(alice, "alice");
  await sees(alice, "alice (operate)");
  await isAccessible(alice, "logged-in");
  assert.doesNotMatch(await alice.evaluate("document.cookie"), /session/);
  await alice.click("form:has([value=downtime]) button");
  await waitFor("her downtime", () => journal().includes("downtime by alice via page"));
  c1.ctl("downtime", "n1", "--off");
  const cookie = await sessionOf(alice);
  await expect(c2.ask("/api/v1/pause", { cookie }, "{}"), 200);
  await expect(c1.ask("/api/v1/resume", { cookie }, "{}"), 200);
  await expect(c2.ask("/api/v1/config/rollback", { cookie }, "{}"), 403, "this needs 'admin'");
  const reader = await logIn(await newPage({ javaScriptEnabled: false }), "<i>zoë");
  await sees(reader, "<i>zoë (read)");
  await alice.waitForSelector("#actions");
  assert.equal(await reader.isVisible("#actions"), false);
  await reader.click("form:has([value=downtime]) button");
  await sees(reader, "this needs 'operate'");
  await expect(c1.ask("/actions/pause/web", { cookie: await sessionOf(reader) }), 403, "this needs 'operate'");
  await expect(c1.ask("/actions/pause/web", { cookie }), 200);
  await reader.context().clearCookies();
  await sees(await logIn(reader, "dave"), "dave is in no group");
  await expect(c1.ask("/", { cookie: await sessionOf(reader) }), 401);
  await reader.close();
}

async function otherSitesAreRefused() {
  for (const where of ["/act", "/logout", "/ack/confirm", "/api/v1/pause"]) {
    await alice.goto(`http://127.0.0.1:${hookPort}${where}`);
    await alice.click("button");
    await sees(alice, "a page of another site");
    for (const from of [{ "sec-fetch-site": "same-site" }, { origin: provider.url }])
      await expect(c1.ask(where, { cookie: await sessionOf(alice), ...from }, DOWNTIME), 403, "other_origin");
  }
  for (const back of ["//localhost/", "/\\localhost/", "/\t/localhost/", provider.url])
    assert.equal((await (await begin(back)).finish()).location, "/");
}

async function forgedAndReplayedLoginsAreRefused() {
  const now = Date.now() / 1000;
  /** @type {[string, object, string?, string?][]} The first column is the error, if any. */
  const tokens = [["", {}], ["", {}, "PS256"], ["", {}, "ES256"], ["", { aud: ["other", "ephor"], azp: "ephor" }],
    ["algorithm", {}, "none"], ["algorithm", {}, "HS256"], ["not signed", {}, "ES256", "stranger"],
    ["not signed", {}, "RS256", "none"], ["another issuer", { iss: `${provider.url}/` }], ["another client", { aud: "other" }],
    ["another client", { aud: ["other", "ephor"] }], ["another client", { azp: "other" }], ["expired", { exp: now - 120 }],
    ["expired", { exp: undefined }], ["not valid yet", { nbf: now + 900 }], ["another login", { nonce: "earlier" }],
    ["another login", { nonce: undefined }], ["no subject", { sub: "" }], ["another person", { sub: "carol" }]];
  for (const [error, ...how] of tokens) {
    provider.alter.set("/token", (body) => ({ id_token: resign(body.id_token, ...how) }));
    const { cookie } = await expect((await begin()).finish(), error ? 403 : 303, error);
    assert.equal(cookie === "", error !== "");
  }
  const [one, other, mixed] = [await begin(), await begin(), await begin()];
  await expect(c1.ask(one.callback.href), 403, "has not begun");
  await expect(c1.ask(one.callback.href, { cookie: (await c1.ask("/login")).cookie }), 403, "another one");
  other.callback.searchParams.set("code", mixed.callback.searchParams.get("code") ?? "");
  await expect(other.finish(), 403, "invalid_grant");
  mixed.callback.searchParams.set("iss", c1.url);
  await expect(mixed.finish(), 403, "another issuer");
  const { cookie } = await expect(one.finish(), 303);
  await expect(c1.ask("/", { cookie }), 200);
  await expect(c1.ask("/", { cookie: cookie.replace(".1.", ".2.") }), 401);
  await expect(one.finish(), 403, "invalid_grant");
  await alice.context().clearCookies(); // After a replay, the provider revokes her consent.
  await logIn(alice, "alice");
}

async function providersDiffer() {
  const metadata = "/.well-known/openid-configuration";
  provider.alter.set(metadata, () => ({ issuer: c1.url }));
  await expect(c1.ask("/login"), 503, "calls itself");
  provider.alter.set(metadata, () => ({ authorization_endpoint: `http://127.0.0.1:${hookPort}/` }));
  await expect(c1.ask("/login"), 503, "must be an https URL");
  const posted = await begin();
  provider.alter.set(metadata, () => ({ token_endpoint_auth_methods_supported: ["client_secret_post"] }));
  await expect(posted.finish(), 303);
  const { location, cookie } = await c1.ask("/login"); // Another controller finishes this one.
  const callback = (await alice.request.get(location, { maxRedirects: 0 })).headers().location;
  await expect(c2.ask(callback.replace(c1.url, ""), { cookie }), 303);
  /** @type {[string, object, number][]} */
  const claims = [["realm.roles", { realm: { roles: ["staff"] } }, 303], ["email", { email: "staff" }, 403],
    ["email", { email: "staff", email_verified: true }, 303]];
  for (const [name, more, status] of claims) {
    await c1.configure(settings("", `client_id = "ephor"; secret_file = "client"; groups_claim = "${name}";`));
    provider.alter.set("/me", () => more);
    await expect((await begin()).finish(), status);
  }
  await c1.configure(settings("", 'client_id = "public";'));
  const carol = await logIn(await newPage(), "carol");
  await sees(carol, "carol (admin)");
  await carol.close();
  await c1.configure(settings().replace(`${c1.dir}/https.crt`, `${c2.dir}/https.crt`));
  await expect(c1.ask("/login"), 503, "certificate");
  await c1.configure(settings());
}

async function aLinkAcknowledgesOnce() {
  await waitFor("equal settings", () => !c1.ctl("status").includes("login roles"));
  const unused = await notified(2, "problem");
  assert.equal(await notified(0, "recovery"), "");
  const link = await notified(2, "problem"), ticket = new URL(link).search.slice(1);
  await waitFor("the record of the message", async () => (await c2.ask(`/ack?${ticket}`)).status === 200);
  await expect(c1.ask(unused), 409, "are over");
  await expect(c1.ask("/ack/confirm", { origin: c1.url }, ticket.replace(".", ".1")), 403, "not valid");
  await expect(c1.ask("/", { cookie: ticket.replace("link", "__Host-ephor_session") }), 401);
  await c2.configure(settings('link_lifetime = "1s"; lifetime = "1s";'));
  await waitFor("the link expires", async () => (await c2.ask(`/ack?${ticket}`)).text.includes("has expired"));
  await expect(c2.ask("/ack/confirm", { origin: c2.url }, ticket), 403, "has expired");
  await expect(c2.ask("/", { cookie: await sessionOf(alice) }), 401);
  await c2.configure(settings());
  const phone = await newPage();
  await phone.goto(link);
  await isAccessible(phone, "link");
  assert.doesNotMatch(journal(), /acknowledgement by/);
  await phone.fill("[name=reason]", "on it");
  await phone.click("main button");
  await sees(phone, "Acknowledged");
  await isAccessible(phone, "link-done");
  await phone.close();
  assert.match(journal(), /acknowledgement by pager via link until it is ok: on it/);
  for (const c of [c1, c2]) await expect(c.ask("/ack/confirm", { origin: c.url }, ticket), 409, "already been used");
}

async function aProxyNamesPeople() {
  const headers = { "x-ephor-proxy-secret": PROXY_SECRET, "x-forwarded-user": "erin", "x-forwarded-groups": "staff, on call",
    authorization: "Basic ZXJpbjpwYXNzd29yZA==", origin: c1.url };
  /** @type {[object, number][]} */
  const changes = [[{ "x-ephor-proxy-secret": "" }, 401], [{ "x-ephor-proxy-secret": `${PROXY_SECRET}0` }, 401],
    [{ "x-forwarded-user": ["carol", "erin"] }, 401], [{ "x-forwarded-groups": ["owners", "staff"] }, 403],
    [{ "x-forwarded-groups": "staff,on call too" }, 403], [{ origin: provider.url }, 403], [{}, 303]];
  for (const [change, status] of changes) await expect(c1.ask("/act", { ...headers, ...change }, DOWNTIME), status);
  await expect(c1.ask("/", { ...headers, "x-forwarded-groups": "guests" }), 403);
  assert.match(journal(), /downtime by erin via page/);
}

async function theScriptFollowsThePath() {
  const base = c1.base;
  c1.base = base.replace(c1.url, `${c1.url}/ephor`);
  await c1.configure(settings());
  const page = await newPage({ timezoneId: "UTC", extraHTTPHeaders: { authorization: `Bearer ${c1.token}` } });
  for (const [path, shown] of [["/ephor", "/"], ["/ephor/vips", "/vips"], ["/vips", "/vips"]])
    await Promise.all([page.waitForRequest(`${c1.url}/ephor/events?page=${encodeURIComponent(shown)}`), page.goto(c1.url + path)]);
  await page.keyboard.press("n");
  await page.waitForURL(`${c1.url}/ephor/nodes`);
  await page.close();
  c1.base = base;
  await c1.configure(settings());
}

async function accessOutlastsTheProvider() {
  provider.stop();
  await expect(c1.ask("/login"), 503, "unreachable");
  await expect(c1.ask("/api/v1/pause", { authorization: `Bearer ${c1.token}` }, "{}"), 200);
  await expect(c2.ask("/api/v1/resume", { cookie: await sessionOf(alice) }, "{}"), 200);
  const page = await newPage({ httpCredentials: { username: "any", password: c1.token } });
  await page.goto(`${c1.url}/login?back=/nodes`);
  await page.click("text=Use a token");
  await sees(page, "hidden-name");
  await page.close();
  c1.ctl("token", "revoke", "spare");
  await c1.configure(settings());
  await expect(c1.ask("/", { authorization: `Bearer ${c1.token}` }), 401);
}

async function sessionsEndOnAllControllers() {
  const cookie = await sessionOf(alice);
  for (const key of ["too short", "another-key-of-this-controller-0123456789"]) {
    c2.write("other_key", key);
    await c2.configure(settings().replace("login_key", "other_key"));
    await expect(c2.ask("/", { cookie }), 401);
  }
  assert.match(c2.log, /needs at least 32/);
  await c2.configure(settings().replace("on call", "others"));
  await expect(c2.ask("/", { cookie }), 401);
  await c2.configure(settings());
  const stream = (await c2.open("/events?topic=journal", { cookie })).resume();
  assert.equal(stream.statusCode, 200);
  await alice.goto(c1.url);
  await alice.click("text=Log out");
  await sees(alice, "log in to continue");
  await waitFor("the end of her stream", () => stream.destroyed);
  await c2.stop();
  await c2.start();
  for (const c of [c1, c2]) await expect(c.ask("/", { cookie }), 401);
}

async function main() {
  try {
    await runCases([setUp, peopleActWithinTheirRoles, otherSitesAreRefused, forgedAndReplayedLoginsAreRefused, providersDiffer,
      aLinkAcknowledgesOnce, aProxyNamesPeople, theScriptFollowsThePath, accessOutlastsTheProvider, sessionsEndOnAllControllers]);
  } finally {
    await Promise.all([browser?.close(), c1.stop(), c2.stop()]);
    neighbour.close();
    fs.writeFileSync("logins-ephord.log", c1.log + c2.log);
    fs.rmSync(work, { recursive: true });
  }
  assert.doesNotMatch(c1.log + c2.log, /0123456789\b|a client secret|link=|Sanitizer|runtime error/);
}

runTest(main);

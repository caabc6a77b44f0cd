// A real OpenID provider on localhost, which is another site than 127.0.0.1. Tests can alter its answers.
"use strict";
const crypto = require("crypto");
const https = require("https");

/** @type {Record<string, string[]>} */
const GROUPS = { alice: ["staff", "on call"], carol: ["owners"], dave: ["guests"], "<i>zoë": ["staff"] };
const SECRET = "a client secret with +, %, & and :";
const rsa = crypto.generateKeyPairSync("rsa", { modulusLength: 2048 });
const ec = crypto.generateKeyPairSync("ec", { namedCurve: "P-256" });
const stranger = crypto.generateKeyPairSync("ec", { namedCurve: "P-256" });

/** @type {Record<string, (data: Buffer) => Buffer>} */
const SIGNERS = {
  RS256: (data) => crypto.sign("sha256", data, rsa.privateKey),
  PS256: (data) => crypto.sign("sha256", data, { key: rsa.privateKey, padding: crypto.constants.RSA_PKCS1_PSS_PADDING, saltLength: 32 }),
  ES256: (data) => crypto.sign("sha256", data, { key: ec.privateKey, dsaEncoding: "ieee-p1363" }),
  HS256: (data) => crypto.createHmac("sha256", rsa.publicKey.export({ type: "spki", format: "pem" })).update(data).digest(),
  none: () => Buffer.alloc(0),
  stranger: (data) => crypto.sign("sha256", data, { key: stranger.privateKey, dsaEncoding: "ieee-p1363" }),
};

/** Signs an ID token again, with other claims. @param {string} token @param {object} claims */
exports.resign = (token, claims, alg = "RS256", signer = alg) => {
  const old = JSON.parse(Buffer.from(token.split(".")[1], "base64url").toString());
  const data = [{ alg }, { ...old, ...claims }].map((part) => Buffer.from(JSON.stringify(part)).toString("base64url")).join(".");
  return `${data}.${SIGNERS[signer](Buffer.from(data)).toString("base64url")}`;
};

/** @param {number} port @param {https.ServerOptions} tls @param {string[]} redirects */
exports.start = async (port, tls, redirects) => {
  const { default: Provider } = await import(`${process.env.NODE_PATH}/oidc-provider/lib/index.js`);
  const url = `https://localhost:${port}`;
  const provider = new Provider(url, {
    clients: [{ client_id: "ephor", client_secret: SECRET, redirect_uris: redirects },
      { client_id: "public", token_endpoint_auth_method: "none", redirect_uris: redirects }],
    jwks: { keys: [rsa, ec].map((pair) => pair.privateKey.export({ format: "jwk" })) },
    cookies: { keys: [SECRET] },
    pkce: { required: () => true },
    claims: { profile: ["preferred_username", "groups"], email: ["email"] },
    findAccount: (/** @type {unknown} */ _, /** @type {string} */ id) =>
      ({ accountId: id, claims: () => ({ sub: id, preferred_username: id, groups: GROUPS[id] }) }),
  });
  /** @type {Map<string, (body: any) => object>} Fields that replace those of the next answer at a path. */
  const alter = new Map();
  provider.use(async (/** @type {any} */ context, /** @type {() => Promise<void>} */ next) => {
    await next();
    context.set("Content-Security-Policy", "default-src 'none'"); // Its pages would load fonts from the Internet.
    const change = alter.get(context.path);
    alter.delete(context.path);
    if (change) context.body = { ...context.body, ...change(context.body) };
  });
  const server = https.createServer(tls, provider.callback()).listen(port, "127.0.0.1");
  return { url, alter, secret: SECRET, stop: () => server.close().closeAllConnections() };
};

// A real OpenID Connect provider. Its development login takes any name, which becomes the user's only group.
import { generateKeyPairSync, sign } from "node:crypto";
import Provider from "oidc-provider";

const [port, client_secret, callback] = process.argv.slice(2);
const { privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
const provider = new Provider(`http://127.0.0.1:${port}`, {
  jwks: { keys: [privateKey.export({ format: "jwk" })] },
  clients: [
    { client_id: "relay", client_secret, redirect_uris: [callback], grant_types: ["authorization_code", "client_credentials"] },
  ],
  claims: { email: ["email", "email_verified"], profile: ["groups"] },
  findAccount: (_, sub) => ({
    accountId: sub,
    claims: () => ({ sub, email: `${sub}@example.com`, email_verified: true, groups: [sub] }),
  }),
  pkce: { required: () => true },
  features: {
    clientCredentials: { enabled: true },
    resourceIndicators: { getResourceServerInfo: () => ({ scope: "read write", accessTokenFormat: "jwt" }) },
  },
});

// These users get an ID token that is correctly signed but invalid.
const FAULTS = { expired: { exp: 1 }, "wrong-audience": { aud: "other" }, "wrong-nonce": { nonce: "other" }, "wrong-issuer": { iss: "other" } };
provider.use(async (context, next) => {
  await next();
  if (!context.body?.id_token) return;
  const [header, payload] = context.body.id_token.split(".");
  const claims = JSON.parse(Buffer.from(payload, "base64url"));
  if (!(claims.sub in FAULTS)) return;
  const signed = `${header}.${Buffer.from(JSON.stringify({ ...claims, ...FAULTS[claims.sub] })).toString("base64url")}`;
  context.body.id_token = `${signed}.${sign("sha256", Buffer.from(signed), privateKey).toString("base64url")}`;
});

provider.listen(port, "127.0.0.1", () => console.log(JSON.stringify({ running: true, url: provider.issuer })));

// SPDX-License-Identifier: MPL-2.0
// An OpenID provider for tests. It logs in any subject that is typed into its form.
import {createRequire} from "node:module";
import {text} from "node:stream/consumers";

const require = createRequire(new URL("../../build-tools/node_modules/", import.meta.url));
const {default: Provider} = await import(require.resolve("oidc-provider"));
const [port, redirect] = process.argv.slice(2);
const provider = new Provider(`http://127.0.0.1:${port}`, {
    clients: [{client_id: "dfs", client_secret: process.env.OAUTH2_PROXY_CLIENT_SECRET, redirect_uris: [redirect]}],
    claims: {openid: ["sub"], email: ["email", "email_verified"]},
    conformIdTokenClaims: false,
    features: {devInteractions: {enabled: false}},
    // Everyone claims the same address, so only the subject can identify a user.
    findAccount: (_, sub) => ({accountId: sub, claims: () => ({sub, email: "anna@example.com", email_verified: true})}),
});

provider.use(async (context, next) => {
    if (!context.path.startsWith("/interaction/"))
        return next();
    if (context.method === "GET") {
        context.body = '<!doctype html><form method="post"><label>Subject <input name="subject"></label></form>';
        return undefined;
    }
    const accountId = new URLSearchParams(await text(context.req)).get("subject");
    const grant = new provider.Grant({accountId, clientId: "dfs"});
    grant.addOIDCScope("openid email profile");
    return context.redirect(await provider.interactionResult(context.req, context.res, {login: {accountId}, consent: {grantId: await grant.save()}}));
});
provider.listen(Number(port), "127.0.0.1");

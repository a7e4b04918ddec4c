// SPDX-License-Identifier: MPL-2.0
// The forms for logging in, and for choosing a password with an invitation link.

import {call} from "./api.js";
import {form, make} from "./dom.js";

/** Keyboards can produce the same accented letter in two ways. @param {HTMLInputElement} input */
export const passwordOf = (input) => input.value.normalize("NFC");

/** @param {string} autocomplete */
export const passwordInput = (autocomplete) => make("input", {type: "password", autocomplete, required: true});

/** Returns the fields for a new password, and a function that reads it. */
export function newPassword() {
    const first = passwordInput("new-password"), second = passwordInput("new-password");
    return {
        fields: [make("label", {}, "New password (at least 10 characters)", first), make("label", {}, "Repeat the new password", second)],
        read() {
            if (first.value !== second.value)
                throw new Error("The two passwords differ.");
            return passwordOf(first);
        },
    };
}

/** Over plain HTTP the page offers no form, so that no password crosses the network.
 * @param {string} title @param {HTMLElement} content @param {...HTMLElement} notes */
const panel = (title, content, ...notes) => make("section", {class: "login"},
    make("h1", {}, make("img", {src: "icon.svg", alt: "", width: "28", height: "28"}), title),
    isSecureContext ? content : make("p", {}, "Passwords need an HTTPS connection. Ask an administrator to set up a certificate."), ...notes);

/** @param {HTMLInputElement} box */
const rememberField = (box) => make("label", {class: "checkbox"}, "Stay logged in for 30 days", box);

/** @param {() => unknown} done runs after the login */
export function loginPanel(done) {
    const name = make("input", {autocomplete: "username", autocapitalize: "none", spellcheck: "false", required: true});
    const password = passwordInput("current-password"), remember = make("input", {type: "checkbox"});
    const submit = async () => {
        await call("POST", "login/password", JSON.stringify({name: name.value.trim().normalize("NFC"), password: passwordOf(password), remember: remember.checked}));
        done();
    };
    const login = form("Log in", submit, make("label", {}, "User name", name), make("label", {}, "Password", password), rememberField(remember));
    const note = make("p", {class: "note"}, "If you have no password or have forgotten it, ask an administrator for an invitation link. A link from ",
        make("code", {}, "dfs-client login"), " also logs you in.");
    /* The form reports an unreachable gateway when it is submitted. */
    call("GET", "login-methods").then(({directory, sso, web_url: url}) => {
        if (directory)
            note.replaceChildren("Use the name and password of your organization's account, or those of a dfs account.");
        if (sso)
            login.before(make("p", {}, make("a", {class: "button", href: new URL("sso", url ? `${url}/` : location.href).href,
                onclick: () => sessionStorage.setItem("view", location.hash)}, "Log in with single sign-on")));
    }, () => null);
    return panel("Log in", login, note);
}

/** @param {string} secret @param {() => unknown} done runs after the login */
export async function invitationPanel(secret, done) {
    const {name} = isSecureContext ? await call("POST", "login/invited", JSON.stringify({secret})) : {name: ""};
    const password = newPassword(), remember = make("input", {type: "checkbox"});
    const submit = async () => {
        await call("POST", "login/accept", JSON.stringify({secret, password: password.read(), remember: remember.checked}));
        done();
    };
    return panel("Choose your password", form("Set password and log in", submit,
        make("label", {}, "Your user name", make("input", {value: name, readonly: true, autocomplete: "username"})), ...password.fields, rememberField(remember)));
}

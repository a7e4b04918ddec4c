// SPDX-License-Identifier: MPL-2.0
// The start page of a user who cannot read the root: the folders that are shared with that user.

import {lastName, parent, shownPath} from "./api.js";
import {make} from "./dom.js";
import {showFiles} from "./files.js";
import {icon} from "./icons.js";
import {PERMISSIONS, loadMe, me} from "./me.js";

/** @param {HTMLElement} main @returns {Promise<import("./main.js").View>} */
export async function showHome(main) {
    await loadMe();
    if (me.admin || !me.shared || me.shared.some(({ref}) => ref === "/"))
        return showFiles(main, "/");
    const folders = me.shared.sort((a, b) => lastName(a.ref).localeCompare(lastName(b.ref), undefined, {numeric: true})).map(({ref, right}) =>
        make("li", {class: "card"}, icon("directory"), make("div", {}, make("a", {href: `#/files${ref}`}, lastName(ref)),
            make("p", {class: "note"}, PERMISSIONS[right], parent(ref) === "/" ? null : ` · in ${shownPath(parent(ref))}`))));
    main.replaceChildren(make("h1", {}, "Shared with you"), ...folders.length
        ? [make("ul", {class: "keys shared"}, ...folders), make("a", {href: "#/files/"}, "All files")]
        : [make("p", {}, "No folder is shared with you yet. Ask an administrator, or a colleague who manages a folder, to share one.")]);
    return {};
}

// SPDX-License-Identifier: MPL-2.0
// Searches searchIndex, which hooks.py writes, and lists the best sections. The text is small enough to
// scan for each query, so options, error codes and pasted messages match as they are written.
"use strict";

const MAX_RESULTS = 40;
const STOP_WORDS = /^(a|an|and|can|do|does|for|how|i|in|is|my|of|on|the|to|what|with)$/;
const entries = searchIndex.map(([url, title, place, text]) => ({url, title, place, text}));

// Matches the start of a word, and ignores the common English endings of the query's word.
function wordPattern(word) {
    const stem = word.replace(/^([a-z]{4,}?)(ations?|ions?|ies|ing|ed|es|e|s|y)$/, "$1");
    return (/^\w/.test(stem) ? "(?<![a-z0-9])" : "") + stem.replace(/[.*+?^${}()|[\]\\]/g, "\\$&");
}

// Most readers look for a task or a command, and few for the C API or the internals.
function pageWeight(url) {
    if (/^(intro|start|guide|admin)\//.test(url)) return 1;
    return /^(reference\/|man\/.*\.[158]\.html)/.test(url) ? 0.8 : 0.45;
}

// Ranks by BM25, with extra weight for headings and for the exact phrase. Only the sections that
// have the most words of the query are returned.
function search(query, patterns) {
    const results = entries.map(entry => ({entry, score: 0, words: 0}));
    for (const pattern of patterns) {
        const word = new RegExp(pattern, "gi");
        const count = text => text.match(word)?.length ?? 0;
        const counts = entries.map(({title, place, text}) =>
            count(title) * 100 / (15 + title.length) + count(place) + count(text) / (0.5 + text.length / 1500));
        const rarity = Math.log(1 + entries.length / (1 + counts.filter(Boolean).length));
        counts.forEach((n, i) => {
            results[i].score += rarity * n / (n + 3);
            results[i].words += n > 0;
        });
    }
    const most = Math.max(1, ...results.map(result => result.words));
    const found = results.filter(result => result.words === most);
    for (const result of found) {
        const {url, title, text} = result.entry;
        result.score *= pageWeight(url) * (`${title} ${text}`.toLowerCase().includes(query) ? 1.3 : 1);
    }
    return {complete: most === patterns.length, found: found.sort((a, b) => b.score - a.score).map(result => result.entry)};
}

function element(name, ...children) {
    const node = document.createElement(name);
    node.append(...children);
    return node;
}

function resultItem({url, title, place, text}, query, words) {
    const phrase = text.toLowerCase().indexOf(query);
    const start = text.lastIndexOf(" ", (phrase >= 0 ? phrase : text.search(words)) - 60) + 1;
    const end = text.indexOf(" ", start + 220);
    const excerpt = (start > 0 ? "… " : "") + (end < 0 ? text.slice(start) : `${text.slice(start, end)} …`);
    const link = Object.assign(element("a", title), {href: url});
    const parts = excerpt.split(words).map((part, i) => i % 2 ? element("mark", part) : part);
    return element("li", link, element("small", place === title ? "" : place), element("p", ...parts));
}

function show(input) {
    const query = input.toLowerCase().trim().replace(/\s+/g, " ");
    const all = query.split(" ").map(word => word.replace(/^["'`]+|["'`:,.?]+$/g, "")).filter(Boolean);
    const significant = all.filter(word => !STOP_WORDS.test(word));
    const patterns = [...new Set(significant.length ? significant : all)].map(wordPattern);
    const {complete, found} = search(query, patterns);
    const words = new RegExp(`((?:${patterns.join("|")})\\w*)`, "i");
    const count = found.length === 1 ? "1 section has" : `${found.length} sections have`;

    document.getElementById("summary").textContent =
        !patterns.length ? "Enter a task, a command, a setting or an error message." :
        !found.length ? "Nothing was found." :
        `${count} ${complete ? "all" : "some"} of the words.${found.length > MAX_RESULTS ? ` These are the best ${MAX_RESULTS}.` : ""}`;
    document.getElementById("results").replaceChildren(...found.slice(0, MAX_RESULTS).map(entry => resultItem(entry, query, words)));
}

const field = document.querySelector("input[name=q]");
field.value = new URLSearchParams(location.search).get("q") ?? "";
field.addEventListener("input", () => {
    history.replaceState(null, "", `?${new URLSearchParams({q: field.value})}`);
    show(field.value);
});
show(field.value);

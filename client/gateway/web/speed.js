// SPDX-License-Identifier: MPL-2.0
// The live plots of throughput and latency, drawn with dygraphs.

import {call} from "./api.js";
import {make} from "./dom.js";
import {size} from "./words.js";

/** @typedef {import("./types.js").Speed} Speed */

const COLORS = ["#2f7de1", "#d9730d"], WINDOW_MIN_MS = 300000;

/** @type {Promise<any> | null} */
let library = null;

/** Only administrators need the library, so it loads on demand. */
const loadLibrary = () => library ??= new Promise((resolve, reject) => document.head.append(make("script", {src: "dygraph.min.js",
    onload: () => resolve(Reflect.get(window, "Dygraph")), onerror: () => {
        library = null;
        reject(new Error("Cannot load the plotting library."));
    }})));

/** @param {string} title @param {[keyof Speed, string][]} series @param {(value: number) => string} format @param {number} least the lowest top of the scale */
function plot(title, series, format, least) {
    const area = make("div", {class: "plot", role: "img", "aria-label": title}), values = series.map(([, label], i) => make("span", {class: `series${i}`}, label));
    /** @type {any} */
    let graph;
    /** @param {any} Dygraph @param {Speed[]} samples @param {number} seconds of one sample */
    const draw = (Dygraph, samples, seconds) => {
        /** @type {(Date | number | null)[][]} */
        const file = samples.flatMap((sample, i) => [ /* an outage leaves a gap */
            ...sample.at - (samples[i - 1] ?? sample).at > 3 * seconds ? [[new Date((sample.at - seconds) * 1000), null, null]] : [],
            [new Date(sample.at * 1000), ...series.map(([key]) => sample[key])]]);
        const caption = (row = file.length - 1) => series.forEach(([, label], i) => {
            const value = file[row]?.[i + 1];
            values[i]?.replaceChildren(`${label} ${typeof value === "number" ? format(value) : "–"}`);
        });
        const end = Number(file.at(-1)?.[0]), peak = Math.max(...samples.flatMap((sample) => series.map(([key]) => sample[key] ?? 0)));
        const options = {dateWindow: [Math.min(Number(file[0]?.[0]), end - WINDOW_MIN_MS), end], valueRange: [0, Math.max(least, peak * 1.15)],
            highlightCallback: (/** @type {any[]} */ ...event) => caption(event[3]), unhighlightCallback: () => caption()};
        area.ariaLabel = `${title} in the last hour, with a peak of ${format(peak)}`;
        caption();
        graph?.updateOptions({file, ...options});
        Dygraph.PLUGINS = [Dygraph.Plugins.Axes, Dygraph.Plugins.Grid]; /* its legend needs inline styles, which the page forbids */
        graph ??= new Dygraph(area, file, {...options, labels: ["Time", ...series.map(([, label]) => label)], colors: COLORS, strokeWidth: 2, pointSize: 2,
            interactionModel: {}, gridLineColor: "#999", axisLineColor: "#999", axisLabelFontSize: 12, labelsKMG2: least >= 1024,
            axes: {x: {drawGrid: false}, y: {axisLabelWidth: 72, axisLabelFormatter: format}}});
    };
    return {element: make("figure", {}, make("figcaption", {}, make("strong", {}, title), ...values), area), draw, destroy: () => graph?.destroy()};
}

export function plots() {
    const all = [plot("Throughput", [["read", "Sent"], ["written", "Received"]], (bytes) => bytes ? `${size(bytes)}/s` : "0", 1 << 20),
        plot("Latency", [["broker_ms", "Brokers"], ["request_ms", "Gateway"]], (ms) => `${Number(ms.toPrecision(3))} ms`, 5)];
    const state = make("p", {class: "note"});
    let shown = 0, busy = false, left = false;
    const load = async () => {
        const [Dygraph, {seconds, speeds}] = await Promise.all([loadLibrary(), call("GET", "speeds")]), newest = speeds.at(-1)?.at ?? 0;
        state.textContent = newest ? "" : "The first samples appear in a few seconds.";
        if (newest && newest !== shown && !left)
            all.forEach(({draw}) => draw(Dygraph, speeds, seconds));
        shown = newest;
    };
    return {
        element: make("div", {}, make("div", {class: "plots"}, ...all.map(({element}) => element)), state),
        async refresh() {
            if (busy)
                return;
            busy = true;
            await load().catch((error) => state.textContent = `The plots are not current. ${error.message}`);
            busy = false;
        },
        leave() {
            left = true;
            all.forEach(({destroy}) => destroy());
        },
    };
}

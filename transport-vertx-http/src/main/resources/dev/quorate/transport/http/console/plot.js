// A plot of the last minutes.
import { h } from "./dom.js";
import { update } from "./parts.js";
import uPlot from "./uplot.js";

const WINDOW_SECONDS = 300;
const HEIGHT = 180;
/** Lines differ in their dashes too, for those who cannot tell the colours apart. */
const LINES = [{ stroke: "#3b82f6", dash: [] }, { stroke: "#0d9f7e", dash: [8, 4] }, { stroke: "#e5484d", dash: [2, 3] }];

/** @param {number | null} value */
const figure = (value) => value === null ? "–" : value.toLocaleString("en-US", { maximumSignificantDigits: 3 });

/**
 * Appends a plot to `parent`, and returns the function that adds one value to each line. The latest values are also
 * shown as text.
 * @param {HTMLElement} parent @param {string} title @param {string[]} names @param {AbortSignal} signal
 * @returns {(seconds: number, values: (number | null)[]) => void}
 */
export function plot(parent, title, names, signal) {
  const canvas = h("div", { "aria-hidden": "true" });
  const latest = h("p", { class: "legend" });
  parent.append(h("figure", { class: "card", "aria-label": title }, h("figcaption", {}, title), canvas, latest));
  const axis = { stroke: () => getComputedStyle(parent).color, grid: { stroke: "#8883", width: 1 }, ticks: { show: false } };
  /** @type {[number[], ...(number | null)[][]]} */
  const data = [[], ...names.map(() => [])];
  const chart = new uPlot({
    width: canvas.clientWidth,
    height: HEIGHT,
    legend: { show: false },
    cursor: { show: false },
    scales: {
      x: { range: (_, min, max) => (max ? [Math.min(min, max - 60), max] : [Date.now() / 1000 - 60, Date.now() / 1000]) },
      y: { range: (_, min, max) => [0, 1.1 * (max || 1)] },
    },
    axes: [
      { ...axis, size: 30, space: 90, values: (_, times) => times.map((time) => new Date(1000 * time).toLocaleTimeString("en-GB")) },
      { ...axis, size: 60 },
    ],
    series: [{}, ...names.map((label, i) => ({ label, width: 2, points: { size: 4, fill: LINES[i].stroke }, ...LINES[i] }))],
  }, data, canvas);
  const resizes = new ResizeObserver(() => chart.setSize({ width: canvas.clientWidth, height: HEIGHT }));
  resizes.observe(canvas);
  signal.addEventListener("abort", () => {
    resizes.disconnect();
    chart.destroy();
  });
  /** @param {(number | null)[]} values */
  const describe = (values) => update(latest, ...names.map((name, i) => h("span", { class: `line${i}` }, `${name}: ${figure(values[i])}`)));
  describe(names.map(() => null));
  return (seconds, values) => {
    [seconds, ...values].forEach((value, i) => /** @type {(number | null)[]} */ (data[i]).push(value));
    while (data[0][0] < seconds - WINDOW_SECONDS) data.forEach((column) => column.shift());
    chart.setData(data); // also takes up a change of the colour scheme
    describe(values);
  };
}

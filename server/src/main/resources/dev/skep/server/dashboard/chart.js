// Time series charts, which uPlot draws.

import { Loading, useRequest } from './components.js';
import { formatBytes, formatDateTime, formatDay } from './format.js';
import { html, useEffect, useRef, useState } from './preact.js';

const HEIGHT = 140;

const formatNumber = (value) => value.toLocaleString('en', { maximumSignificantDigits: 3 });
const POWERS_OF_TWO = Array.from({ length: 60 }, (_, i) => 2 ** i);

/** Each unit has a format for axis labels, a suffix for the caption, and the least maximum of its axis. */
export const UNITS = {
  cores: { format: formatNumber, suffix: ' cores', minTop: 0.01 },
  bytes: { format: formatBytes, suffix: '', minTop: 1024, increments: POWERS_OF_TWO },
  byteRate: { format: formatBytes, suffix: '/s', minTop: 1024, increments: POWERS_OF_TWO },
  count: { format: formatNumber, suffix: '', minTop: 1 },
  millis: { format: (value) => (value < 1000 ? `${formatNumber(value)} ms` : `${formatNumber(value / 1000)} s`), suffix: '', minTop: 1 },
};

let library;

/** Loads uPlot for the first chart. It measures its elements, so it also needs its style sheet. */
async function loadLibrary() {
  const [module] = await (library ??= Promise.all([
    import('./uplot.js'),
    new Promise((onload, onerror) => {
      document.head.append(Object.assign(document.createElement('link'), { rel: 'stylesheet', href: '/dashboard/uplot.css', onload, onerror }));
    }),
  ]).catch(() => {
    library = undefined;
    throw new Error('Cannot load the charts. Reload the page.');
  }));
  return module.default;
}

/** Resolves a color of style.css, because a canvas does not support CSS variables. */
function resolveColor(element, name, opacity = 1) {
  element.style.color = `var(--${name})`;
  return getComputedStyle(element).color.replace(')', `, ${opacity})`);
}

function formatTick(time, increment) {
  const date = new Date(time);
  if (date.getHours() + date.getMinutes() + date.getSeconds() === 0) return formatDay(date);
  return date.toLocaleTimeString([], { timeStyle: increment < 60_000 ? 'medium' : 'short', hourCycle: 'h23' });
}

/** Draws deployments as dashed lines and failures as triangles, so that they differ in more than color. */
function drawMarkers(plot, markers, color) {
  const { ctx, bbox } = plot;
  const pixel = devicePixelRatio;
  ctx.save();
  Object.assign(ctx, { lineWidth: pixel, strokeStyle: color('deployment'), fillStyle: color('error') });
  ctx.setLineDash([3 * pixel, 3 * pixel]);
  for (const { time, end, failure } of markers) {
    const x = Math.round(plot.valToPos(time, 'x', true)) + pixel / 2;
    // A repeated failure, such as a crash loop, extends to its last occurrence.
    const width = Math.max(0, plot.valToPos(end, 'x', true) - x);
    if (failure) ctx.fill(new Path2D(`M${x},${bbox.top} l${-4 * pixel},${-7 * pixel} h${8 * pixel + width} l${-4 * pixel},${7 * pixel} z`));
    else ctx.stroke(new Path2D(`M${x},${bbox.top} v${bbox.height}`));
  }
  ctx.restore();
}

/** Returns the indexes of the values between two gaps, which a line cannot show. */
const isolatedPoints = (plot, series) =>
  plot.data[series].flatMap((value, i, all) => (value !== null && all[i - 1] == null && all[i + 1] == null ? [i] : []));

function createPlot(Plot, element, props, onHover) {
  const { unit, dashed, group, colorName = 'accent' } = props.current;
  const color = (name, opacity) => resolveColor(element, name, opacity);
  const axis = { stroke: () => color('text-muted'), font: `11px ${getComputedStyle(element).fontFamily}`, ticks: { show: false }, grid: { stroke: () => color('border'), width: 1 } };
  const stroke = () => color(colorName);
  return new Plot({
    width: element.clientWidth,
    height: HEIGHT,
    ms: 1,
    padding: [10, 16, 0, 0],
    legend: { show: false },
    cursor: { y: false, drag: { x: false }, sync: { key: group } },
    scales: {
      x: { range: (plot, min, max) => [plot.data[0].length > 1 ? min : min - 60_000, props.current.end ?? plot.data[0].at(-1) ?? max] },
      y: { range: (plot, min, max) => [0, Math.max(unit.minTop, 1.1 * max)] },
    },
    axes: [
      { ...axis, size: 22, space: 56, values: (plot, ticks, index, space, increment) => ticks.map((tick) => formatTick(tick, increment)) },
      { ...axis, size: 58, space: 24, incrs: unit.increments, values: (plot, ticks) => ticks.map(unit.format) },
    ],
    series: [
      {},
      { stroke, fill: () => color(colorName, 0.12), width: 1.25, points: { show: false, filter: isolatedPoints, size: 4, fill: stroke } },
      ...(dashed ? [{ stroke: () => color('text'), dash: [4, 3], points: { show: false } }] : []),
    ],
    hooks: { draw: [(plot) => drawMarkers(plot, props.current.markers ?? [], color)], setCursor: [(plot) => onHover(plot.cursor.idx)] },
  }, dataOf(props.current), element);
}

const dataOf = ({ times, values, dashed }) => (dashed ? [times, values, dashed] : [times, values]);

/**
 * Charts `values`, in which null is a gap, over `times` in milliseconds. The caption has the value under the pointer, or
 * else the latest one. Optional props are a second series (`dashed`), `markers`, the `end` of the time axis, a
 * `colorName`, and a `group` of charts that share their cursor.
 */
export function Chart(props) {
  const { name, unit, times, values, markers } = props;
  const { value: Plot, error } = useRequest(loadLibrary);
  const [hovered, setHovered] = useState(null);
  const element = useRef();
  const plot = useRef();
  const latestProps = useRef();
  latestProps.current = props;
  useEffect(() => {
    if (!Plot) return;
    plot.current = createPlot(Plot, element.current, latestProps, setHovered);
    const observer = new ResizeObserver(([{ contentRect }]) => plot.current.setSize({ width: contentRect.width, height: HEIGHT }));
    observer.observe(element.current);
    const scheme = matchMedia('(prefers-color-scheme: dark)');
    scheme.onchange = () => plot.current.redraw();
    return () => {
      scheme.onchange = null;
      observer.disconnect();
      plot.current.destroy();
    };
  }, [Plot]);
  useEffect(() => {
    plot.current?.setData(dataOf(props));
  }, [values, markers]);
  const format = (value) => (value == null ? 'no data' : unit.format(value) + unit.suffix);
  const peak = values.some((value) => value !== null) ? `peak ${format(Math.max(...values))}` : '';
  // The last step may have only just begun.
  const value = hovered === null ? (values.at(-1) ?? values.at(-2)) : values[hovered];
  return html`<figure aria-label=${name}>
    <figcaption>${name} <b>${format(value)}</b> <span>${hovered === null ? peak : formatDateTime(times[hovered])}</span></figcaption>
    ${error && html`<${Loading} error=${error} />`}
    <div class="plot" style=${{ height: HEIGHT }} ref=${element} aria-hidden="true"></div>
  </figure>`;
}

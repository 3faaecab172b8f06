// Draws the charts in charts.html with uPlot, and keeps them up to date.
(() => {
  const REFRESH_MS = 15000, DAY_SECONDS = 86400, MIN_LABEL_WIDTH = 58;
  const COMPACT = new Intl.NumberFormat("en", { notation: "compact" });
  const WHOLE_STEPS = Array.from({ length: 12 }, (_, power) => [1, 2, 5].map((each) => each * 10 ** power)).flat();
  const duration = (ms) => (ms < 1000 ? `${ms} ms` : `${ms / 1000} s`);

  // Minutes and hours are shown in local time. Days are UTC days.
  const timeFormat = (step) => new Intl.DateTimeFormat(undefined, step < DAY_SECONDS
    ? { hour: "2-digit", minute: "2-digit", hourCycle: "h23" }
    : { month: "short", day: "numeric", timeZone: "UTC" });

  const draw = (element, times) => {
    const values = JSON.parse(element.dataset.series), isLatency = element.dataset.chart === "latency";
    const style = getComputedStyle(element), color = (name) => style.getPropertyValue(name);
    const step = times[1] - times[0], formatTime = (at) => timeFormat(step).format(at * 1000);
    const axis = { stroke: color("--soft"), font: `11px ${style.fontFamily}`, ticks: { show: false } };
    const line = (name, dash) => ({ stroke: color(name), width: 1.5, dash, points: { show: true, size: 4, fill: color(name) } });
    const bars = { fill: color("--first"), width: 0, paths: uPlot.paths.bars({ size: [0.7] }), points: { show: false } };

    const labeledTimes = (plot) => {
      const intervalWidth = plot.bbox.width / uPlot.pxRatio / times.length;
      const every = (step === 60 ? [5, 10, 15, 20] : [2, 3, 4, 6, 8]).find((each) => each * intervalWidth >= MIN_LABEL_WIDTH);
      return times.filter((at) => (at / step) % (every ?? times.length / 2) === 0);
    };

    const readout = element.nextElementSibling;
    readout.dataset.readout ||= readout.textContent;
    const showValues = ({ cursor: { idx } }) => {
      const shown = values.map((series) => series[idx]);
      const text = !isLatency ? shown[0]?.toLocaleString("en")
        : shown[0] == null ? "no attempts" : `p50 ${duration(shown[0])}, p95 ${duration(shown[1])}`;
      readout.textContent = idx == null ? readout.dataset.readout : `${formatTime(times[idx])} · ${text}`;
    };

    return new uPlot({
      width: element.clientWidth,
      height: element.clientHeight,
      padding: [8, 16, 0, 0],
      legend: { show: false },
      cursor: { y: false, drag: { x: false }, points: { show: false }, sync: { key: "charts" } },
      hooks: { setCursor: [showValues] },
      scales: {
        x: { time: false, range: [times[0] - step / 2, times.at(-1) + step / 2] },
        y: { range: (_, __, max) => uPlot.rangeNum(0, Math.max(max ?? 0, 3), 0.1, true) },
      },
      axes: [
        { ...axis, size: 24, grid: { show: false }, splits: labeledTimes, values: (_, ticks) => ticks.map(formatTime) },
        {
          ...axis, size: isLatency ? 52 : 38, incrs: WHOLE_STEPS, grid: { stroke: color("--line"), width: 1 },
          values: (_, ticks) => ticks.map(isLatency ? duration : COMPACT.format),
        },
      ],
      series: [{}, ...(isLatency ? [line("--first"), line("--second", [4, 3])] : [bars])],
    }, [times, ...values], element);
  };

  let plots = [];
  const section = () => document.getElementById("charts");
  const drawAll = () => {
    plots.forEach((plot) => plot.destroy());
    const times = JSON.parse(section().dataset.times).map((at) => Date.parse(at) / 1000);
    plots = [...section().querySelectorAll("[data-chart]")].map((element) => draw(element, times));
  };
  if (!section()) return;
  let width;
  new ResizeObserver(([{ contentRect }]) => {
    if (contentRect.width !== width) drawAll();
    width = contentRect.width;
  }).observe(section().parentElement);
  document.fonts.ready.then(drawAll);
  matchMedia("(prefers-color-scheme: dark)").addEventListener("change", drawAll);

  // Do not replace the section while someone reads its table or uses its links.
  setInterval(async () => {
    if (document.hidden || section().querySelector("details[open], :focus-visible, .plot:hover")) return;
    const url = section().dataset.url.replace("#charts", "");
    await htmx.ajax("GET", url, { source: "#charts", target: "#charts", select: "#charts", swap: "outerHTML" });
    drawAll();
  }, REFRESH_MS);
})();

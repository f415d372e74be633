// Makes the dashboard's elements, and words its numbers. Every string becomes a text node, never markup.

"use strict";

const $ = id => document.getElementById(id);
const sum = (items, of) => items.reduce((total, item) => total + (of(item) || 0), 0);
const pause = milliseconds => new Promise(done => setTimeout(done, milliseconds));

// A stored name must not reorder the text around it.
const printable = text => String(text).replace(/[\p{Cc}\p{Bidi_Control}]/gu,
  control => "\\u" + control.charCodeAt(0).toString(16).padStart(4, "0"));

// Children may be nested in arrays. `false`, `null` and `undefined` stand for none.
const nodesOf = children => children.flat(Infinity).filter(child => child != null && child !== false && child !== "")
  .map(child => child instanceof Node ? child : document.createTextNode(printable(child)));

function fill(made, { colour, ...attributes }, children) {
  for (const [name, value] of Object.entries(attributes)) made.setAttribute(name, value);
  if (colour) made.style.setProperty("--member", colour);
  made.append(...nodesOf(children));
  return made;
}
const html = (name, attributes, ...children) => fill(document.createElement(name), attributes, children);
const svg = (name, attributes, ...children) =>
  fill(document.createElementNS("http://www.w3.org/2000/svg", name), attributes, children);

// Children that have not changed stay, and with them a selection, the focus and a running animation.
function show(parent, ...children) {
  const wanted = nodesOf(children);
  while (parent.childNodes.length > wanted.length) parent.lastChild.remove();
  wanted.forEach((child, index) => {
    const present = parent.childNodes[index];
    if (!present) parent.append(child);
    else if (!present.isEqualNode(child)) present.replaceWith(child);
  });
}

const palette = ["#5b8def", "#2fbfa0", "#f2b84b", "#a983f0", "#ef8fb8", "#a5cf4c", "#b9835a", "#7fd8f2"];
// Beyond the palette, the golden angle keeps neighbours apart.
const colourOf = member => palette[member.number - 1] || `hsl(${30 + member.number * 137.5 % 300} 55% 62%)`;
const badge = member => html("span", { class: "member", colour: colourOf(member) }, member.name);

const whole = number => Math.round(number).toLocaleString("en-US");
const counted = (number, noun) => `${whole(number)} ${noun}${number === 1 ? "" : "s"}`;
const rounded = number => number >= 100 ? whole(number) : String(Number(number.toPrecision(2)));
const latency = microseconds => rounded(microseconds / 1000);

function size(bytes) {
  const power = Math.min(4, Math.floor(Math.log2(Math.max(bytes, 1)) / 10));
  return `${rounded(bytes / 1024 ** power)} ${["B", "KiB", "MiB", "GiB", "TiB"][power]}`;
}

function duration(milliseconds) {
  const seconds = milliseconds / 1000;
  const [unit, name] = [[86400, "d"], [3600, "h"], [60, "min"]].find(([unit]) => seconds >= 2 * unit) || [1, "s"];
  return `${Math.floor(seconds / unit)} ${name}`;
}

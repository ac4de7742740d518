// Searches the manual as the reader types. A section matches if it contains every word of the query.

interface Section {
  url: string;
  page: string;
  title: string;
  text: string;
}

declare const manualSections: Section[]; // from search-index.js

const maxResults = 50;
const maxWords = 12;
const excerptBefore = 60;
const excerptLength = 220;

const sections = manualSections.map((section) => ({
  section,
  page: section.page.toLowerCase(),
  title: section.title.toLowerCase(),
  text: section.text.toLowerCase(),
}));

// search returns the matching sections, the best first. Headings count most, and a long text gains little from
// repeating a word.
function search(words: string[]): Section[] {
  const phrase = words.join(" ");
  const found: { section: Section; score: number }[] = [];
  for (const { section, page, title, text } of sections) {
    const scores = words.map((word) => {
      const count = text.split(word).length - 1;
      return (title.includes(word) ? 6 : 0) + (page.includes(word) ? 2 : 0) + (3 * count) / (count + 1 + text.length / 1000);
    });
    if (scores.every((score) => score > 0)) {
      const bonus = (title === phrase ? 8 : 0) + (title.includes(phrase) ? 4 : 0) + (text.includes(phrase) ? 2 : 0);
      found.push({ section, score: scores.reduce((sum, score) => sum + score, bonus) });
    }
  }
  return found.sort((a, b) => b.score - a.score).map((f) => f.section);
}

function element<K extends keyof HTMLElementTagNameMap>(tag: K, ...content: (Node | string)[]): HTMLElementTagNameMap[K] {
  const e = document.createElement(tag);
  e.append(...content);
  return e;
}

// excerpt returns the text around the first match, with the matches marked.
function excerpt(text: string, pattern: RegExp): HTMLElement {
  const start = text.lastIndexOf(" ", Math.max(0, text.search(pattern) - excerptBefore)) + 1;
  const end = start + excerptLength;
  const shown = (start > 0 ? "… " : "") + text.slice(start, end) + (end < text.length ? "…" : "");
  return element("p", ...shown.split(pattern).map((part, i) => (i % 2 ? element("mark", part) : part)));
}

function describe(count: number): string {
  if (count === 0) return "No section contains all of these words.";
  if (count > maxResults) return `The best ${maxResults} of ${count} sections.`;
  return count === 1 ? "1 section." : `${count} sections.`;
}

function show(query: string): void {
  const words = query.toLowerCase().split(/[\s"“”]+/).filter(Boolean).slice(0, maxWords);
  const found = words.length > 0 ? search(words) : [];
  const pattern = new RegExp(`(${words.map((word) => word.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&")).join("|")})`, "i");
  const items = found.slice(0, maxResults).map((section) => {
    const link = element("a", section.title);
    link.href = section.url;
    return element("li", link, element("small", section.page === section.title ? "" : section.page), excerpt(section.text, pattern));
  });
  document.getElementById("results")?.replaceChildren(...items);
  document.getElementById("count")?.replaceChildren(words.length > 0 ? describe(found.length) : "");
}

const input = document.getElementById("query") as HTMLInputElement;
input.value = new URLSearchParams(location.search).get("q") ?? "";
input.addEventListener("input", () => show(input.value));
// The address keeps the query, so that Back returns to the results.
input.addEventListener("blur", () => history.replaceState(null, "", "?" + new URLSearchParams({ q: input.value }).toString()));
show(input.value);

export {};

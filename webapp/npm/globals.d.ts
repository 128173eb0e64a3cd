// The types of what a page's classic scripts define for its modules.

declare const htmx: {
  swap(options: { text: string; target: Element; swap: string; sourceElement: Element }): Promise<void>;
  ajax(method: string, url: string, options: { source: Element }): Promise<void>;
  process(element: Element): void;
};

// The parts of the three libraries that the console uses. Each library defines one global name.

interface ChartPoint {
  parsed: { x: number; y: number };
  dataset: { label: string };
}

interface ChartAxis {
  ticks: { value: number }[];
  width: number;
}

declare class Chart {
  constructor(canvas: HTMLElement, config: { type: 'line'; options: object });
  options: object;
  data: { datasets: object[] };
  update(): void;
  destroy(): void;
}

interface Hierarchy<Leaf> {
  sum(size: (node: Partial<Leaf>) => number): Hierarchy<Leaf>;
}

interface Treemap {
  size(size: [number, number]): Treemap;
  <Leaf>(root: Hierarchy<Leaf>): {
    children: { data: Leaf; x0: number; x1: number; y0: number; y1: number }[];
  };
}

declare const d3: {
  hierarchy<Leaf>(root: { children: Leaf[] }): Hierarchy<Leaf>;
  treemap(): Treemap;
};

declare const Diff: {
  diffArrays(
    a: string[],
    b: string[],
    options: object,
  ): { value: string[]; added?: boolean; removed?: boolean }[];
};

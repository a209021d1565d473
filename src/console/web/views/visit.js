// A visit is the life of one view, from its link until the next one. The view loads data through
// it, and returns a function that draws the whole view from that data.
import { patch } from '../base/dom.js';
import { scrollToPlace } from './scrolling.js';

/** @import { Content } from '../base/dom.js' */
/** @import { Cluster } from '../data/cluster.js' */
/** @typedef {(visit: Visit) => () => Content} View */
/**
 * It has neither a value nor an error until the first load has ended.
 * @template T @typedef {{ value?: T, error?: unknown }} Loading
 */
/**
 * It keeps its last value after an error or a stop.
 * @template T @typedef {Loading<T> & { isRunning: boolean, stop: () => void }} Following
 */

const MIN_REDRAW_PAUSE_MS = 100;

/**
 * Runs the task at once, and again after each pause. A hidden tab sends no requests.
 * @param {() => Promise<void>} task @param {number} pauseMs @param {() => boolean} isOver
 */
export async function repeatWhileVisible(task, pauseMs, isOver = () => false) {
  while (!isOver()) {
    await task();
    await new Promise((resume) => setTimeout(resume, pauseMs));
    while (document.hidden) {
      await new Promise((resume) =>
        document.addEventListener('visibilitychange', resume, { once: true }),
      );
    }
  }
}

export class Visit {
  #isOver = false;
  #isRedrawDue = false;
  #root;
  /** @type {() => Content} */
  #draw = () => null;
  onPoll = () => {};
  onEnd = () => {};

  /**
   * @param {View} view
   * @param {{ cluster: Cluster, doctor: import('../data/health.js').Doctor, root: HTMLElement,
   *   params: Record<string, string | undefined>, poll: () => Promise<void> }} dependencies
   */
  constructor(view, { cluster, doctor, params, root, poll }) {
    this.view = view;
    this.cluster = cluster;
    this.doctor = doctor;
    this.params = params;
    this.poll = poll;
    this.#root = root;
    root.replaceChildren();
    this.#draw = view(this);
    this.redraw();
  }

  redraw() {
    if (this.#isOver) return;
    patch(this.#root, this.#draw());
    scrollToPlace();
  }

  redrawOnPoll() {
    this.onPoll = () => this.redraw();
  }

  /**
   * Calls `read`, and redraws the view with its outcome.
   * @template T @param {() => Promise<T>} read @param {{ everyMs?: number }} options
   */
  load(read, { everyMs } = {}) {
    /** @type {Loading<T>} */
    const loading = {};
    const refresh = async () => {
      try {
        Object.assign(loading, { value: await read(), error: undefined });
      } catch (error) {
        Object.assign(loading, { value: undefined, error });
      }
      this.redraw();
    };
    if (everyMs) repeatWhileVisible(refresh, everyMs, () => this.#isOver);
    else refresh();
    return loading;
  }

  /**
   * Redraws the view with the values of `steps` as they come. After a stop, or once the visit is
   * over, no further step begins.
   * @template T @param {AsyncGenerator<T>} steps
   */
  follow(steps) {
    /** @type {Following<T>} */
    const following = {
      isRunning: true,
      stop: () => {
        following.isRunning = false;
        this.redraw();
      },
    };
    const run = async () => {
      for await (const value of steps) {
        if (this.#isOver || !following.isRunning) return;
        following.value = value;
        this.#redrawSoon();
      }
    };
    run()
      .catch((error) => (following.error = error))
      .finally(following.stop);
    return following;
  }

  #redrawSoon() {
    if (this.#isRedrawDue) return;
    this.#isRedrawDue = true;
    setTimeout(() => {
      this.#isRedrawDue = false;
      this.redraw();
    }, MIN_REDRAW_PAUSE_MS);
  }

  end() {
    this.#isOver = true;
    this.onEnd();
  }
}

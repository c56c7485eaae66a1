// Components that render only when their props change.

import { Component, html } from "preact";

/** Draws again only when one of its properties is another one. */
export class Still extends Component {
  /** @param {Record<string, unknown>} next */
  shouldComponentUpdate(next) {
    for (const key in next) if (next[key] !== this.props[key]) return true;
    for (const key in this.props) if (!(key in next)) return true;
    return false;
  }
}

/** Wraps a function component in a `Still`. Its own hooks still render it. @param {(props: any) => unknown} View */
export const still = (View) =>
  class extends Still {
    /** @param {object} props */
    render(props) {
      return html`<${View} ...${props} />`;
    }
  };

// Shows each customer's orders. Reads go directly to Lanternist; only the login and the writes go to the backend.
// All data enters the page through textContent, so an item that contains HTML stays text.
import { follow } from "./live.js";

const states = { connecting: "Connecting", live: "Live", reconnecting: "Reconnecting", ended: "Ended" };
const copy = (id) => document.getElementById(id).content.firstElementChild.cloneNode(true);

async function request(url, options) {
  const response = await fetch(url, options);
  if (response.status === 204) return null;
  const body = await response.json();
  if (!response.ok) throw Object.assign(new Error(body.detail), { status: response.status });
  return body;
}

/** Returns a function that sends requests to Lanternist with the JWT of one customer. */
function session(api, customer) {
  let token, renewAt = 0;
  return async function send(method, path, retry = true) {
    if (Date.now() >= renewAt) {
      const login = await request(`/customers/${customer.id}/token`, { method: "POST" });
      [token, renewAt] = [login.token, Date.now() + login.expires_in * 1000 * 0.9];
    }
    try {
      return await request(api + path, { method, headers: { Authorization: `Bearer ${token}` } });
    } catch (error) {
      if (error.status !== 401 || !retry) throw error;
      renewAt = 0;
      return send(method, path, false);
    }
  };
}

/** One customer's side of the page. */
class Side {
  element = copy("customer");
  rows = new Map(); // list items by order id
  orders = []; // the result of the live query
  position; // of that result
  words = ""; // of the search; empty shows all orders
  placing = false; // a new order is on its way to the backend
  searches = 0; // numbers the searches, so that a late answer is dropped

  constructor(api, customer, other) {
    Object.assign(this, { api, customer, other, send: session(api, customer) });
    const [place, search] = this.element.querySelectorAll("form");
    const [item, q] = this.element.querySelectorAll("input");
    this.element.id = `customer-${customer.id}`;
    this.element.ariaLabel = this.part("h2").textContent = customer.name;
    item.ariaLabel = `Item for ${customer.name}`;
    q.ariaLabel = search.ariaLabel = `Search the orders of ${customer.name}`;
    place.onsubmit = async (event) => {
      event.preventDefault();
      if (this.placing) return; // the second click of a double click
      this.placing = true;
      if (await this.write("", new URLSearchParams({ item: item.value }))) place.reset();
      this.placing = false;
    };
    search.onsubmit = (event) => {
      event.preventDefault();
      this.words = q.value.trim();
      this.refresh();
    };
    q.oninput = () => q.value || search.requestSubmit();
  }

  part(selector) {
    return this.element.querySelector(selector);
  }

  /** Follows the customer's orders. The query names no customer: the rule adds that condition. */
  follow() {
    return follow({
      ticket: async () => this.api + (await this.send("POST", "/v1/live/orders")).url,
      onResult: (orders, position) => {
        Object.assign(this, { orders, position });
        this.refresh();
      },
      onState: (state, detail) => {
        const label = this.part(".state");
        if (label.dataset.state === state) return;
        label.dataset.state = state;
        label.textContent = detail ? `${states[state]}: ${detail}` : states[state];
      },
    });
  }

  /** Shows the live result, or searches. With `after`, a search is at least as new as the live result. */
  async refresh() {
    const number = ++this.searches;
    if (!this.words || !this.position) return this.show(this.orders, "");
    const query = new URLSearchParams({ text: this.words, size: 200, after: this.position });
    try {
      const { documents, total, matched } = await this.send("GET", `/v1/views/orders/search?${query}`);
      const suffix = `${total > documents.length ? ` of ${total}` : ""} for ${matched === "some" ? "some words of " : ""}“${this.words}”`;
      if (number === this.searches) this.show(documents.map((hit) => hit.document), suffix);
    } catch (error) {
      if (number !== this.searches) return;
      this.show([], "");
      this.part(".count").textContent = "";
      this.part(".error").textContent = `The search has failed: ${error.message}`;
    }
  }

  /** Sends a change to the backend, and reports whether it was stored. The list changes only through Lanternist. */
  async write(path, body) {
    this.part(".error").textContent = "";
    try {
      await request(`/customers/${this.customer.id}/orders${path}`, { method: "POST", body });
      return true;
    } catch (error) {
      this.part(".error").textContent = `The change has failed: ${error.message}`;
      return false;
    }
  }

  /** Updates the list in place, so that a button keeps the focus. The newest order comes first. */
  show(orders, suffix) {
    for (const [id, row] of this.rows) {
      if (orders.some((order) => order.id === id)) continue;
      if (row.contains(document.activeElement)) this.part("h2").focus({ preventScroll: true });
      row.remove();
      this.rows.delete(id);
    }
    let below = null;
    for (const order of orders.toSorted((a, b) => a.id - b.id)) {
      if (!this.rows.has(order.id)) this.rows.set(order.id, this.part("ul").insertBefore(this.newRow(order.id), below));
      fill((below = this.rows.get(order.id)), order);
    }
    this.part(".error").textContent = "";
    this.part(".count").textContent = `${orders.length} ${orders.length === 1 ? "order" : "orders"}${suffix}`;
  }

  newRow(id) {
    const row = copy("order");
    const [advance, handOver] = row.querySelectorAll("button");
    row.querySelector(".id").textContent = `#${id}`;
    advance.ariaLabel = `Advance order ${id}`;
    // The second click of a double click may meet the next state, or the button of the next order.
    advance.onclick = ({ detail }) => detail > 1 || advance.ariaDisabled === "true" || this.write(`/${id}/advance`);
    handOver.ariaLabel = `Hand over order ${id} to ${this.other.name}`;
    handOver.onclick = ({ detail }) => detail > 1 || this.write(`/${id}/hand-over`);
    return row;
  }
}

/** Writes an order into its row, and highlights the row if that has changed it. */
function fill(row, order) {
  const [item, status] = row.querySelectorAll(".item, .status");
  if (item.textContent === order.item && status.textContent === order.status) return;
  item.textContent = order.item;
  status.textContent = status.dataset.status = order.status;
  row.querySelector(".advance").ariaDisabled = String(order.status === "delivered");
  if (matchMedia("(prefers-reduced-motion: no-preference)").matches) row.animate([{ background: "var(--glow)", offset: 0 }], 1200);
}

const { api, customers: [first, second] } = await request("/settings");
const sides = [new Side(api, first, second), new Side(api, second, first)];
document.querySelector("main").append(...sides.map((side) => side.element));

// Without HTTP/2, all tabs of a browser share six connections to the daemon. So a hidden tab closes its streams.
let stops = [];
document.onvisibilitychange = () => {
  for (const stop of stops) stop();
  stops = document.hidden ? [] : sides.map((side) => side.follow());
};
document.onvisibilitychange();

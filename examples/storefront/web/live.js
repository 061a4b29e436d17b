// Follows a live query with EventSource. EventSource cannot send a JWT, so it opens a URL with a ticket.

const refusedForGood = (status) => [403, 404, 422].includes(status);

const silenceMax = 45000; // milliseconds; the daemon sends an event at least every 15 seconds

/**
 * Keeps the result of a live query current, and returns a function that stops.
 *
 *   ticket()                        resolves to the URL of a new ticket, or rejects with an error that may have a status
 *   onResult(documents, position)   is called with the whole result, after each batch that has changed it
 *   onState(state, detail)          is called with "connecting", "live", "reconnecting" or "ended"
 */
export function follow({ ticket, onResult, onState }) {
  let result = new Map(); // documents by id, as of the last whole batch
  let source, timer;
  let failures = 0;
  let stopped = false;

  async function connect() {
    try {
      const url = await ticket();
      if (!stopped) listen(url);
    } catch (error) {
      if (stopped) return;
      if (refusedForGood(error.status)) end(error.message);
      else connectLater();
    }
  }

  function listen(url) {
    let batch = null; // the next result, while its events arrive
    const on = (name, handle) =>
      source.addEventListener(name, (event) => {
        after(silenceMax, connectLater);
        handle(JSON.parse(event.data));
      });
    source = new EventSource(url);
    after(silenceMax, connectLater);
    on("start", ({ ids }) => (batch = new Map(ids.filter((id) => result.has(id)).map((id) => [id, result.get(id)]))));
    on("put", ({ id, document }) => (batch ??= new Map(result)).set(id, document));
    on("remove", ({ id }) => (batch ??= new Map(result)).delete(id));
    on("current", ({ position }) => {
      failures = 0;
      onState("live");
      if (!batch) return;
      [result, batch] = [batch, null];
      onResult([...result.values()], position);
    });
    on("problem", ({ status, detail }) => {
      if (status === 401) connectLater(); // the token or the ticket has expired
      else if (refusedForGood(status)) end(detail);
    });
    source.onerror = () => {
      batch = null;
      // EventSource reconnects by itself, unless it was refused. That happens after a restart, which ends all tickets.
      if (source.readyState === EventSource.CLOSED) connectLater();
      else onState("reconnecting");
    };
  }

  function connectLater() {
    source?.close();
    onState("reconnecting");
    after(Math.random() * Math.min(250 * 2 ** failures++, 5000), connect);
  }

  /** Replaces the timer. */
  function after(milliseconds, action) {
    clearTimeout(timer);
    timer = setTimeout(action, milliseconds);
  }

  function end(detail) {
    stop();
    onResult([]);
    onState("ended", detail);
  }

  function stop() {
    stopped = true;
    source?.close();
    clearTimeout(timer);
  }

  onState("connecting");
  connect();
  return stop;
}

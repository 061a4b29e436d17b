package main

// Help describes the format of definitions and tests. lanternist processes --help prints it.
func (processesCmd) Help() string {
	return `DEFINITIONS. A YAML file has a process in each document:
  - process: its name. The instance with the key 42 has the stream NAME-42.
  - start: the type of the event that starts an instance.
  - key: an expression that names the instance of an event, as in data.order_id; or {TYPE: expression}.
  - columns: the values of an instance, as in {total: "numeric(12,2)"}. They are filled from the first event by name, or from its row if it is the event of a table.
  - states: {NAME: {do, on, after, at}}. The first one is the initial state.
  - steps: in place of states, a list of {NAME: step}. They follow each other; if one is refused, the earlier ones are undone in reverse order.
  - on: reactions by event type, as in a state, for all states.
  - completed, undone: {name, emit}: what happens at the end.
  - lock: an expression, or a list of them: the semantic locks that an instance holds until it ends.
  - early: how long an event is kept that arrives before its instance, as in 1h.
  - moved: {OLD: NEW} maps renamed states and steps.
  - rows: {NAME: {SCHEMA.TABLE: key}}: rows that are read from the mirror when a call is made. A value in body or with may be rows.NAME.COLUMN; no event stores it. A key of several columns is a list. A missing row refuses the call.
  - versions: {TYPE: number}: the versions of contracts that the definition is written for. Events are cast to them, and emitted in them.
  - metadata: [NAME]: the members of the start event's metadata that events and calls get. Without it, events and SQL steps get all, or none with a privacy section.
  - start_from: end (default) or beginning: where a new process begins to read the journal.

A STATE has
  - do: an action that runs when the state is entered.
  - on: {TYPE: reaction}. Of a list of reactions, the first applies whose "when" is true.
  - after: {2d: reaction}. The time counts from when the state was entered.
  - at: {NAME: {time: expression, reaction}}: a timer at a time from the columns, as in state.departure - duration('24h'). It follows changes of the columns. Null sets no timer, and a past time fires at once.

A state with a call is left only after the answer, except to undo. Events and timers that lead on are kept until then.

A REACTION has when, set (new values of columns), emit, to (a state, completed or undo) with a reason, or stuck: the reason why an operator must decide.

A STEP, and do in a state, has one action and its undo:
  - emit: {TYPE: data}: an event in the instance's stream. Every emit may have to: an expression that names another stream, as in {order.noted: {id: key}, to: "'order-' + key"}. It must not be the stream of a process.
  - http: {service, post: path, body}; also get, put, patch, delete.
  - sql: {function: shop.reserve, with: {argument: expression}}.
  - undo: an action that reverses it, or none. It must tolerate that there is nothing to undo.
  - keep: {column: answer.id}, and retry: {attempts: 10, first: 1s, max: 5m}, for calls.
  - refuse: {when: answer.status == 'declined', reason: answer.message}, or a list of these: answers that refuse the step. With undo: true, its own undo runs too.

ONLY STEPS have
  - until: {TYPE: {keep}} and unless: {TYPE: reason}: the events that complete and refuse a step. A step with a call needs both the answer and the event.
  - within: 1h, and deadline: an expression for a time. At either, the steps are undone. Without both, the limit is 1h.
  - when: a condition. If it is false, the step is neither run nor undone.
  - at: an expression for a time, in place of an action. The step waits until then.
  - parallel: a list of {NAME: step}, in place of an action. All begin together, and the group ends when all have ended. within and deadline belong to the group.

Expressions are CEL over state, key, data and event (id, type, subject, time); answer in keep and refuse; failure (step, reason) in undone. Text needs quotes: post: "'/charges'". An event that only a later state reacts to is kept until then, up to 100 of them.

TESTS. A file of tests names a definition and has lists of events, by test:

  file: place_order.yaml
  tests: {declined: [{order.placed: {order_id: 42}}, {refused: {charge: no money}}, {expect: {status: undone, undone: [reserve]}}]}

Further lines are after: 3d, after: 2026-03-01T10:00:00Z, answered: {STEP: answer}, unanswered: {STEP: reason} and pending: [STEP], which keeps calls open until a line names them. Other calls are answered and accepted. The clock begins on 2026-01-01, or at the time of a first line after. expect compares state, status, reason, columns, emitted, emitted_to: {STREAM: [TYPE]}, called, undone and requests: {STEP: body, STEP.undo: body}.

The line rows: {SCHEMA.TABLE: {KEY: {COLUMN: value}}} states all rows of a table for later calls; commas separate the values of a key. Columns of other tables are null.

At most 100 states or steps, including parallel ones, 100 columns and 16 rows; a call reads at most 1 MiB of rows; data is at most 16 levels deep; the aliases of a file stand for at most 100,000 values.`
}

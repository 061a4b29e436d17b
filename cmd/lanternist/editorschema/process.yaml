title: Lanternist process
type: object
required: [process, start, key]
properties:
  process: {$ref: "#/definitions/name", description: The name. The instance with the key 42 has the stream NAME-42.}
  start: {$ref: "#/definitions/text", description: The type of the event that starts an instance.}
  key:
    description: "An expression that names the instance of an event, or {TYPE: expression} for every type that the process reads."
    anyOf: [{$ref: "#/definitions/text"}, {$ref: "#/definitions/pairs"}]
  columns: {$ref: "#/definitions/pairs", description: "The values that an instance remembers, as {NAME: type}. The start event fills them by name."}
  steps: {$ref: "#/definitions/steps", description: "A list of {NAME: step}. Steps follow each other. A process has either steps or states."}
  states:
    description: The states by name. An instance begins in the first. A process has either steps or states.
    type: object
    additionalProperties: {$ref: "#/definitions/state"}
  "on": {$ref: "#/definitions/reactions", description: "Reactions by event type, for all steps and states."}
  completed: {$ref: "#/definitions/ending", description: What happens after a successful end.}
  undone: {$ref: "#/definitions/ending", description: What happens at the end of an undo.}
  early: {$ref: "#/definitions/duration", description: How long to keep an event that arrives before its instance has started.}
  metadata: {anyOf: [{$ref: "#/definitions/texts"}, {type: array, maxItems: 0}], description: The members of the start event's metadata that an instance passes to its events and calls.}
  lock: {$ref: "#/definitions/texts", description: Expressions that name the locks which an instance holds until it ends.}
  rows:
    description: "Rows that calls read, so that no event stores personal data: {NAME: {SCHEMA.TABLE: key}}."
    type: object
    additionalProperties: {$ref: "#/definitions/pairs"}
  moved: {$ref: "#/definitions/pairs", description: "Renamed states and steps, as {OLD: NEW}."}
  versions:
    description: "The versions of event types that the process reads and emits, as {TYPE: number}."
    type: object
    additionalProperties: {type: integer, minimum: 1}
  start_from: {enum: [beginning, end], description: "Where a new process begins to read the journal. With beginning, past events start instances too."}

definitions:
  action:
    type: object
    properties: &action
      emit: &emit {$ref: "#/definitions/events", description: "Appends events to the stream of the instance, as {TYPE: data}."}
      sql: {$ref: "#/definitions/sql", description: Calls a function in the source database.}
      http: {$ref: "#/definitions/http", description: Calls an HTTP service.}
  events:
    type: object
    properties:
      to: {$ref: "#/definitions/text", description: An expression that names another stream for the events.}
    additionalProperties: {anyOf: [{$ref: "#/definitions/data"}, {type: "null"}]}
  sql:
    type: object
    required: [function]
    properties:
      function: {type: string, description: "The function with its schema, in lower case, such as shop.reserve."}
      with: {$ref: "#/definitions/members", description: "The arguments, as {ARGUMENT: expression}."}
  http:
    type: object
    required: [service]
    properties:
      service: {$ref: "#/definitions/name", description: A name in processes.services of the configuration.}
      get: &path {$ref: "#/definitions/text", description: "Sends a request with this method. The value is an expression for the path: \"'/orders/' + urlencode(key)\"."}
      post: *path
      put: *path
      patch: *path
      delete: *path
      body: {$ref: "#/definitions/data", description: "The JSON body: an expression, or a mapping of them."}

  do:
    type: object
    required: [undo]
    properties: &do
      <<: *action
      undo: {$ref: "#/definitions/undo", description: "The action that reverses this one, or none. It must tolerate that nothing was done."}
      keep: {$ref: "#/definitions/pairs", description: "Sets columns from the answer of a call, as {COLUMN: expression}."}
      retry: {$ref: "#/definitions/retry", description: How a failed call is repeated.}
      refuse: {$ref: "#/definitions/refusals", description: The answers that refuse the step.}
  undo: {anyOf: [{$ref: "#/definitions/action"}, {enum: [none]}]}
  retry:
    type: object
    properties:
      attempts: {type: [integer, "null"], minimum: 1, description: How often the call is attempted.}
      first: {$ref: "#/definitions/duration", description: The first pause between attempts.}
      max: {$ref: "#/definitions/duration", description: The longest pause between attempts.}
  refusals: {anyOf: [{$ref: "#/definitions/refusal"}, {type: array, minItems: 1, items: {$ref: "#/definitions/refusal"}}]}
  refusal:
    type: object
    required: [when]
    properties:
      when: {$ref: "#/definitions/text", description: "A condition over answer, key and state."}
      reason: {$ref: "#/definitions/text", description: An expression that explains the refusal.}
      undo: {type: boolean, description: Also runs the undo of this step.}

  steps:
    type: array
    minItems: 1
    items: {type: object, minProperties: 1, maxProperties: 1, additionalProperties: {$ref: "#/definitions/step"}}
  step:
    type: object
    properties:
      <<: *do
      until:
        description: The events that complete the step, by type.
        type: object
        additionalProperties:
          type: [object, "null"]
          properties:
            keep: {$ref: "#/definitions/pairs", description: "Sets columns from the event, as {COLUMN: expression}."}
      unless: {$ref: "#/definitions/pairs", description: "The events that refuse the step, as {TYPE: expression for the reason}. It needs until."}
      within: {$ref: "#/definitions/duration", description: "How long the step may take. After that, the steps are undone."}
      deadline: {$ref: "#/definitions/text", description: An expression for a time at which the steps are undone.}
      when: {$ref: "#/definitions/text", description: "A condition. If it is false, the step is omitted."}
      at: {$ref: "#/definitions/text", description: An expression for a time. The step only waits until then.}
      parallel: {$ref: "#/definitions/steps", description: "A list of {NAME: step} that run together."}

  state:
    type: object
    properties:
      do: {$ref: "#/definitions/do", description: An action that runs when the state is entered. It needs undo.}
      "on": {$ref: "#/definitions/reactions", description: "Reactions by event type. Of a list, the first whose when is true applies."}
      after:
        description: "{DURATION: reaction}. The time counts from when the state was entered."
        type: object
        propertyNames: {$ref: "#/definitions/duration"}
        additionalProperties:
          type: object
          properties: &reaction
            set: {$ref: "#/definitions/pairs", description: "New values of columns, as {COLUMN: expression}."}
            emit: *emit
            to: {$ref: "#/definitions/text", description: "The next state, completed, or undo."}
            reason: {$ref: "#/definitions/text", description: An expression that explains to.}
            stuck: {$ref: "#/definitions/text", description: "In place of to: an expression for the reason why an operator must decide."}
      at:
        description: Timers by name, each with its time and its reaction.
        type: object
        additionalProperties:
          type: object
          required: [time]
          properties:
            <<: *reaction
            time: {$ref: "#/definitions/text", description: An expression for the time of the reaction.}
  reactions:
    type: object
    additionalProperties: {anyOf: [{$ref: "#/definitions/reaction"}, {type: array, items: {$ref: "#/definitions/reaction"}}]}
  reaction:
    type: object
    properties:
      <<: *reaction
      when: {$ref: "#/definitions/text", description: "A condition over data, event, key and state."}

  ending:
    type: object
    properties:
      name: {$ref: "#/definitions/name", description: The name of the last state.}
      emit: *emit
  data: {anyOf: [{$ref: "#/definitions/text"}, {$ref: "#/definitions/members"}]}
  members: {type: object, additionalProperties: {$ref: "#/definitions/data"}}
  pairs: {type: object, additionalProperties: {$ref: "#/definitions/text"}}

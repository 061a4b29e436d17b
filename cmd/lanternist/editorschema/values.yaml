# Definitions that all schemas have. The parsers read a scalar by its text, whatever type YAML gives it.
text: {type: [string, number, boolean], minLength: 1}
texts:
  anyOf:
    - $ref: "#/definitions/text"
    - {type: array, minItems: 1, items: {$ref: "#/definitions/text"}}
name:
  type: [string, boolean]
  pattern: ^[a-z][a-z0-9_]{0,62}$
  patternErrorMessage: A name has at most 63 lower-case letters, digits and _, and begins with a letter.
duration:
  type: string
  pattern: ^([0-9]+d|\+?(0|([0-9.]+(ns|us|µs|μs|ms|s|m|h))+))$
  patternErrorMessage: Write a duration such as 500ms, 30s, 12h or 7d.

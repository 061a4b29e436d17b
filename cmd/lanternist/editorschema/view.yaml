title: Lanternist views
anyOf:
  - $ref: "#/definitions/view"
  - {type: [array, "null"], items: {$ref: "#/definitions/view"}}
definitions:
  view:
    type: object
    required: [view]
    properties:
      view: {$ref: "#/definitions/name", description: The name of the view.}
      from: &from {$ref: "#/definitions/text", description: The root table. Each of its rows has one document. The schema public is optional.}
      fields: &fields {$ref: "#/definitions/fields", description: The fields of the document. A name without a value is the column of that name.}
      where: &where {$ref: "#/definitions/text", description: A CEL condition over row and doc. Other rows have no document.}
      alphabetical:
        description: "Fields that searches sort by the alphabet of a language, each with its code, as in {name: sv}."
        type: object
        minProperties: 1
        additionalProperties: {$ref: "#/definitions/text"}
      contains: {$ref: "#/definitions/texts", description: "Fields that the filter ~ and text find by parts of their values. Each costs an index."}
      version: {$ref: "#/definitions/text", description: A field whose integer column holds the version of the row.}
      group_by:
        description: Makes one document for each group of rows. A key is a column, or a name with a key form such as "day(created_at)".
        anyOf:
          - $ref: "#/definitions/groupKeys"
          - {type: array, minItems: 1, items: {$ref: "#/definitions/groupKeys"}}
      rows:
        description: With group_by, the rows that are grouped.
        type: [object, "null"]
        properties:
          where: {$ref: "#/definitions/text", description: A CEL condition on a row. Other rows belong to no group.}
          fields: {$ref: "#/definitions/fields", description: "Computed fields and joins of each row, for aggregates such as {sum: rows.amount}."}
      union:
        description: Several root tables, by the names of their branches. It replaces from, fields and where.
        type: object
        additionalProperties:
          type: object
          required: [from, fields]
          properties: {from: *from, fields: *fields, where: *where}
      schemas:
        description: Reads the same root table in the schema of each tenant.
        type: object
        required: [like]
        properties:
          like: {$ref: "#/definitions/text", description: "The pattern of the schemas' names, such as tenant_*."}
          field: {$ref: "#/definitions/text", description: A further field that has the name of the schema.}
      search:
        description: Stores the view for searches, in Elasticsearch or else in Postgres. It may be empty.
        type: [object, "null"]
        properties:
          settings: {type: [object, "null"], description: Settings of the index in Elasticsearch.}
          analysis: {type: [object, "null"], description: Analyzers and their parts in Elasticsearch.}
          mappings: {type: [object, "null"], description: "Mapping properties of Elasticsearch, by field or path."}
          dynamic:
            description: What Elasticsearch does with a member that has no mapping.
            anyOf: [{enum: [strict, runtime]}, {$ref: "#/definitions/boolean"}]
      cache:
        description: Stores the view for reads by id, in Redis or else in Postgres. It may be empty.
        type: [object, "null"]
        properties:
          ttl: {$ref: "#/definitions/duration", description: How long a document stays in Redis after its last write.}
          lookups:
            description: The fields to find documents by. An inner list is one lookup by several fields.
            type: array
            items: {$ref: "#/definitions/texts"}
      postgres:
        description: Stores the view in a table of Postgres. It may be empty.
        type: [object, "null"]
        properties:
          language: {$ref: "#/definitions/language", description: The language for stemming in Postgres. text.language applies to every engine.}
          indexes:
            description: Indexes for filters and sorting. Each is a field or a list of fields.
            type: array
            items: {$ref: "#/definitions/texts"}
      text:
        description: How typed text is searched, on every engine. It may be empty.
        type: [object, "null"]
        properties:
          language: {$ref: "#/definitions/language", description: The language for stemming.}
          fields:
            description: The searched fields with their weights, or a list of fields. Without it, all texts and keywords are searched.
            anyOf:
              - $ref: "#/definitions/texts"
              - {type: object, additionalProperties: {anyOf: [{$ref: "#/definitions/count"}, {type: "null"}]}}
          synonyms:
            description: Groups of words or phrases that find each other, such as [[sofa, couch]].
            type: array
            items: {type: array, minItems: 2, items: {$ref: "#/definitions/text"}}
          boost: {$ref: "#/definitions/text", description: "A number, such as the sales, that multiplies the scores of typed texts."}
          shared_statistics: {$ref: "#/definitions/boolean", description: Gives end users the ranking of other callers.}
      embedding:
        description: The text and the model for a search by meaning.
        type: object
        required: [embedder, document]
        properties:
          embedder: {$ref: "#/definitions/text", description: A name in the section embedders of the configuration.}
          document: {$ref: "#/definitions/text", description: 'The text of a document, with its fields in braces: "{name}: {description}".'}
          query: {$ref: "#/definitions/text", description: 'The text of a query, for models that expect a prefix: "query: {text}".'}
          max_bytes: {$ref: "#/definitions/count", description: A longer text is cut after a word.}
          model: {$ref: "#/definitions/text", description: Another model than that of the embedder.}
          dimensions: {$ref: "#/definitions/count", description: Another length of vectors than that of the embedder.}
          min_similarity:
            description: The least cosine similarity of a document that is found by its vector.
            type: [number, string]
            pattern: ^[-+0-9.eE]+$
            minimum: 0
            exclusiveMaximum: 1
      access:
        description: The rules by which end users read the view. With prepared, the sinks store what rules need, and no rule applies.
        anyOf:
          - {type: array, minItems: 1, items: {$ref: "#/definitions/rule"}}
          - enum: [prepared]

  rule:
    type: object
    required: [rule, rows, fields]
    properties:
      rule: {$ref: "#/definitions/name", description: The name of the rule.}
      when: {$ref: "#/definitions/text", description: "A CEL condition over user, which has the claims of the caller."}
      rows:
        description: "The visible documents: all, or fields with a CEL expression for their values, such as {user_id: user.id}."
        anyOf: [{enum: [all]}, {$ref: "#/definitions/conditions"}]
      fields:
        description: "The visible fields: all, or a list of paths."
        anyOf: [{enum: [all]}, {type: array, minItems: 1, items: {$ref: "#/definitions/text"}}]
      history: {$ref: "#/definitions/boolean", description: Also grants the earlier states of the documents.}
  conditions:
    type: object
    minProperties: 1
    properties:
      any:
        description: "Alternatives, of which a document must meet one, such as [{owner: user.id}, {team: user.teams}]."
        anyOf: [{type: array, minItems: 1, items: {$ref: "#/definitions/conditions"}}, {$ref: "#/definitions/text"}]
    additionalProperties: {$ref: "#/definitions/text"}

  fields:
    anyOf:
      - $ref: "#/definitions/namedFields"
      - {type: array, minItems: 1, items: {anyOf: [{$ref: "#/definitions/text"}, {$ref: "#/definitions/namedFields"}]}}
  namedFields: {type: object, additionalProperties: {$ref: "#/definitions/field"}}
  field:
    type: [object, "null"]
    properties:
      column: {$ref: "#/definitions/text", description: "The column, if its name is not that of the field."}
      as:
        $ref: "#/definitions/text"
        description: "How the field is indexed: keyword, text, string (both), flattened, none, or another field type of Elasticsearch."
      hidden: {$ref: "#/definitions/boolean", description: "Omits the field from the document. Aggregates, expressions and merges can still use it."}
      cel: {$ref: "#/definitions/text", description: "A CEL expression over row and doc. With merge, a function of a and b."}

      one: {$ref: "#/definitions/text", description: "Joins one row of this table, as an object."}
      many: {$ref: "#/definitions/text", description: "Joins the rows of this table, as a list."}
      ancestors: {$ref: "#/definitions/text", description: "Joins the path to a row in the tree of this table, from the top down. It needs parent."}
      "on": {$ref: "#/definitions/pairs", description: "{column of the joined table: column of this table}. With through, the link table is the joined one."}
      through: {$ref: "#/definitions/text", description: The link table of a join. It needs to.}
      to: {$ref: "#/definitions/pairs", description: "{column of the joined table: column of the link table}."}
      parent: {$ref: "#/definitions/texts", description: "With ancestors, the columns that have the primary key of the row above."}
      fields: {$ref: "#/definitions/fields", description: The fields of each joined row.}
      key: {$ref: "#/definitions/text", description: "In a many join with value, the column or field that names each value. The rows become one object."}
      value:
        $ref: "#/definitions/text"
        description: In a join or a merge, the one value that stands for the row. Alone, a path through one joins, such as customer.country.
      order_by: {$ref: "#/definitions/texts", description: "The columns that order the joined rows. -price is descending, and price nulls first places the nulls."}
      limit: {$ref: "#/definitions/count", description: The largest number of rows in a many join.}
      where: {$ref: "#/definitions/text", description: A CEL condition on the joined row. Other rows are left out.}
      when: {$ref: "#/definitions/text", description: "A CEL condition on the parent row. If it is false, the join is empty."}
      through_where: {$ref: "#/definitions/text", description: A CEL condition on the row of the link table. Other links are ignored.}

      count: {$ref: "#/definitions/text", description: "The number of rows of JOIN, or of the values of JOIN.NAME that are not null."}
      sum: {$ref: "#/definitions/text", description: The sum of JOIN.NAME.}
      avg: {$ref: "#/definitions/text", description: The average of JOIN.NAME.}
      min: {$ref: "#/definitions/text", description: The smallest value of JOIN.NAME.}
      max: {$ref: "#/definitions/text", description: The largest value of JOIN.NAME.}
      list: {$ref: "#/definitions/text", description: "The values of a path through joins, such as items.product.name."}
      distinct: {$ref: "#/definitions/boolean", description: "With count or list, takes each value once."}

      merge: {$ref: "#/definitions/text", description: Combines conflicting copies of a value from the rows of a join. It needs by or cel.}
      by: {enum: [last_writer, preference, counter, set], description: How a merge combines the values.}
      at: {$ref: "#/definitions/texts", description: "In a merge, the columns with the time of the write."}
      source: {$ref: "#/definitions/text", description: "In a merge, the column that names the writer."}
      prefer: {$ref: "#/definitions/texts", description: "In a merge by preference, the sources, the most trusted first."}
      removed: {$ref: "#/definitions/text", description: "In a merge, the column that a counter subtracts, or that marks what was removed from a set."}
      tag: {$ref: "#/definitions/text", description: "In a merge by set, the column that identifies each addition."}

  groupKeys:
    anyOf:
      - $ref: "#/definitions/text"
      - {type: object, additionalProperties: {type: [string, number, boolean, "null"]}}
  pairs: {type: object, minProperties: 1, additionalProperties: {$ref: "#/definitions/text"}}
  boolean: {type: [boolean, string], pattern: "^(true|True|TRUE|false|False|FALSE)$", patternErrorMessage: Write true or false.}
  count: {type: [integer, string], minimum: 1, pattern: '^\+?[0-9]+$', patternErrorMessage: Write a whole number.}

package listing

import "encoding/json"

// BuiltIn returns the types that come neither from a table nor from a declaration. Every consumer may get them.
func BuiltIn() []Entry {
	return []Entry{
		{Type: "gap", Description: "Changes are missing before this event, and somebody has accepted that.", Versions: []Version{{Version: 1, Schema: json.RawMessage(`{
			"type": "object",
			"properties": {
				"reasons": {"type": "array", "items": {"type": "string"}, "description": "codes"},
				"what": {"type": "array", "items": {"type": "string"}, "description": "the same as sentences"},
				"from": {"type": "string", "description": "position up to which nothing is missing"},
				"to": {"type": "string", "description": "position from which nothing is missing again"},
				"epoch": {"type": "string", "description": "server and timeline of to"},
				"epoch_before": {"type": "string", "description": "of from; empty when not known"},
				"journal": {"type": "string", "description": "the journal that came before, when this one was begun anew"},
				"compared": {"type": "boolean", "description": "the differences of all tables follow as recovered events"},
				"table": {"type": "string", "description": "the only table that has missed changes, in a migration; the daemon accepts such a gap itself"},
				"oid": {"type": "integer", "description": "of table"},
				"accepted": {"type": "string", "format": "date-time"}
			},
			"required": ["reasons", "what", "from", "to", "epoch", "epoch_before", "accepted"]
		}`)}}},
		{Type: "message", Description: "A logical message that is no event of its own.", Versions: []Version{{Version: 1, Schema: json.RawMessage(`{
			"type": "object",
			"properties": {
				"prefix": {"type": "string"},
				"content": {"type": "string"},
				"content_base64": {"type": "string", "description": "in place of content, when that is no text"}
			},
			"required": ["prefix"]
		}`)}}},
	}
}

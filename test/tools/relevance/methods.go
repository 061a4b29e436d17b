package main

import (
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/test/devstack"
)

// The views of the documents.
const (
	viewPlain   = "plain"
	viewEnglish = "english" // only on Postgres
	viewText    = "text"
	viewMeaning = "meaning"
)

// method is one kind of search.
type method struct {
	name    string
	view    string
	flags   string // of the script
	pending bool   // a fifth of the documents has no vector
}

// methods are in the order in which they run. The one with pending documents is last, because it changes them.
var methods = []method{
	{name: "q, all words", view: viewPlain},
	{name: "q, any word", view: viewPlain, flags: "--or"},
	{name: "q, any word, postgres.language", view: viewEnglish, flags: "--or"},
	{name: "text", view: viewText, flags: "--key text"},
	{name: "text with typos", view: viewText, flags: "--key text --typos"},
	{name: "meaning=0.5", view: viewMeaning, flags: "--key text --param meaning=0.5"},
	{name: "meaning=1", view: viewMeaning, flags: "--key text --param meaning=1"},
	{name: "meaning=0.5, 20% pending", view: viewMeaning, flags: "--key text --param meaning=0.5", pending: true},
}

// methodsOf returns the methods that run on an engine.
func (o options) methodsOf(engine string) []method {
	return slices.DeleteFunc(slices.Clone(methods), func(m method) bool {
		return m.view == viewEnglish && engine != postgres || m.view == viewMeaning && o.words
	})
}

// definition returns the definition of a view on an engine.
func definition(view, engine string) string {
	const (
		fields = "from: public.papers\nfields: {id: , title: {as: text}, abstract: {as: text}}\n"
		text   = "text: {language: english, fields: {title: 2, abstract: 1}}\n"
	)
	head, sink := "view: "+view+"\n"+fields, sinkSection(engine)
	switch view {
	case viewEnglish:
		return head + "postgres: {language: english}\n"
	case viewText:
		return head + sink + text
	case viewMeaning:
		return head + sink + text + `embedding: {embedder: model, document: "{title}\n{abstract}"}` + "\n"
	}
	return head + sink
}

// sinkSection returns the section that stores a view in an engine.
func sinkSection(engine string) string {
	if engine == postgres {
		return "postgres: {}\n"
	}
	return "search: {}\n"
}

// embedders returns the section of the configuration that names the model. Small batches end before a timeout.
func embedders(url string) string {
	return fmt.Sprintf("embedders:\n  model: {url: %q, model: %q, dimensions: %d, batch: 8, concurrency: 1}\n",
		url, devstack.ModelName, devstack.ModelDimensions)
}

package vectors

import (
	"context"
	"errors"
	"slices"

	"github.com/lanternist/lanternist/views/embedding"
)

// dialect has the optional members of a request. Some services need a member that others refuse.
type dialect struct {
	Encoding        string `json:"encoding_format,omitempty"`
	Dimensions      int    `json:"dimensions,omitempty"`
	OutputDimension int    `json:"output_dimension,omitempty"` // Voyage AI's name for Dimensions
}

// sized is a model with the wanted length of its vectors.
type sized struct {
	model      string
	dimensions int
}

// negotiate sends texts in the dialect that has last worked. It tries others if the service refuses the probe, or
// returns vectors that are too long.
func (c caller) negotiate(ctx context.Context, texts []string) ([][]float32, error) {
	key, d := sized{c.settings.Model, c.settings.Dimensions}, dialect{Encoding: "float"}
	if known, ok := c.dialects.Load(key); ok {
		d = known.(dialect)
	}
	send := func(d dialect) ([][]float32, error) {
		vectors, err := c.send(ctx, request{Model: key.model, Input: texts, dialect: d})
		if err == nil {
			c.dialects.Store(key, d)
		}
		return vectors, err
	}
	vectors, err := send(d)
	if _, invalid := errors.AsType[invalidError](err); invalid && d.Encoding != "" && isProbe(texts) {
		d.Encoding = ""
		vectors, err = send(d)
	}
	if wrong, ok := errors.AsType[*lengthError](err); !ok || wrong.got < wrong.want {
		return vectors, err
	}
	for _, other := range []dialect{{Encoding: d.Encoding, Dimensions: key.dimensions}, {Encoding: d.Encoding, OutputDimension: key.dimensions}} {
		if shorter, again := send(other); again == nil || isPassing(again) || errors.Is(again, errBusy) || ctx.Err() != nil {
			return shorter, again
		}
	}
	return nil, err // it explains more than the refusal of a member
}

func isProbe(texts []string) bool { return slices.Equal(texts, []string{embedding.Probe}) }

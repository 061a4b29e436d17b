package postgres

import (
	"encoding/binary"
	"math"
	"slices"

	"github.com/jackc/pgx/v5/pgtype"
)

// array is the argument of a parameter of the type text[] or tsvector[]. It has its elements in the binary form in
// which they are sent, which saves conversions here and parsing in the server.
type array struct {
	elements []byte // each with its length before it
	count    int
}

func (a *array) add(text string) {
	a.elements = binary.BigEndian.AppendUint32(a.elements, uint32(len(text)))
	a.elements = append(a.elements, text...)
	a.count++
}

func (a *array) addBytes(value []byte) {
	a.elements = binary.BigEndian.AppendUint32(a.elements, uint32(len(value)))
	a.elements = append(a.elements, value...)
	a.count++
}

// addUnless adds a null if null is true.
func (a *array) addUnless(null bool, text string) {
	if null {
		a.addNull()
	} else {
		a.add(text)
	}
}

func (a *array) addNull() {
	a.elements = binary.BigEndian.AppendUint32(a.elements, math.MaxUint32)
	a.count++
}

// arrayBytesKept is the size up to which the memory of an array is reused.
const arrayBytesKept = 1 << 20

// reset removes all elements.
func (a *array) reset() {
	if cap(a.elements) > arrayBytesKept {
		a.elements = nil
	}
	a.elements, a.count = a.elements[:0], 0
}

// registerArrays prepares the types of a connection for *array.
func registerArrays(types *pgtype.Map) {
	for oid, element := range map[uint32]uint32{pgtype.TextArrayOID: pgtype.TextOID, pgtype.TSVectorArrayOID: pgtype.TSVectorOID} {
		if usual, ok := types.TypeForOID(oid); ok {
			types.RegisterType(&pgtype.Type{Name: usual.Name, OID: oid, Codec: arrayCodec{usual.Codec, element}})
		}
	}
}

// arrayCodec extends the codec of an array type, so that it can also send an *array.
type arrayCodec struct {
	pgtype.Codec
	element uint32 // OID
}

func (arrayCodec) PreferredFormat() int16 { return pgtype.BinaryFormatCode }

func (c arrayCodec) PlanEncode(types *pgtype.Map, oid uint32, format int16, value any) pgtype.EncodePlan {
	if _, ok := value.(*array); ok && format == pgtype.BinaryFormatCode {
		return c
	}
	return c.Codec.PlanEncode(types, oid, format, value)
}

// Encode writes the header of an array of one dimension, which may have nulls, and the elements.
func (c arrayCodec) Encode(value any, buf []byte) ([]byte, error) {
	a, _ := value.(*array)
	header := []uint32{1, 1, c.element, uint32(a.count), 1}
	if a.count == 0 {
		header = []uint32{0, 0, c.element}
	}
	buf = slices.Grow(buf, 4*len(header)+len(a.elements))
	for _, n := range header {
		buf = binary.BigEndian.AppendUint32(buf, n)
	}
	return append(buf, a.elements...), nil
}

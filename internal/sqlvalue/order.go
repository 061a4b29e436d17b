package sqlvalue

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/lanternist/lanternist/internal/row"
)

// orderKind is a way to order texts.
type orderKind uint8

const (
	byBytes orderKind = iota
	byNumber
	byMoney
	byFloat
	byDate
	byLabel
	byInterval
	byTimeWithZone
	byAddress
	byText // in another way than by its bytes
)

var orderNames = [...]string{"bytes", "number", "money", "float", "date", "enum", "interval", "timetz", "inet", "text"}

// Order is an order of the values of one type. It is immutable. The zero Order compares bytes.
type Order struct {
	kind      orderKind
	equality  Equality   // byText: applied first
	collation *collation // byText: nil compares bytes
	ranks     *ranks     // byLabel
}

// ranks has the position of each label of an enum.
type ranks struct{ of map[string]uint32 }

// ByteOrderOf returns an order that needs no collation and no labels. Numbers, dates and timestamps are in the order of
// Postgres. All other values are in the order of their bytes.
func ByteOrderOf(t *row.Type) Order {
	switch t.Class {
	case row.Int, row.Numeric:
		return Order{kind: byNumber}
	case row.Money:
		return Order{kind: byMoney}
	case row.Float:
		return Order{kind: byFloat}
	case row.Date, row.Timestamp, row.TimestampTZ:
		return Order{kind: byDate}
	}
	return Order{}
}

// OrderOf returns the order that Postgres gives to a type. A label that an enum's Type lacks comes after all others.
func OrderOf(t *row.Type) (Order, error) {
	switch name := t.BaseName(); {
	case t.Class == row.String && name != xmlName:
		return textOrder(t)
	case t.Class == row.Enum:
		return Order{kind: byLabel, ranks: ranksOf(t)}, nil
	case t.Class == row.Interval:
		return Order{kind: byInterval}, nil
	case name == timeWithZone:
		return Order{kind: byTimeWithZone}, nil
	case name == "inet" || name == "cidr":
		return Order{kind: byAddress}, nil
	case name == "bit" || name == "bit varying":
		return Order{}, nil
	}
	switch t.Class {
	case row.Bool, row.UUID, row.Bytea, row.Time, row.Network:
		return Order{}, nil
	}
	if o := ByteOrderOf(t); o.kind != byBytes {
		return o, nil
	}
	return Order{}, fmt.Errorf("type %s is not supported", t.Name)
}

func textOrder(t *row.Type) (Order, error) {
	o := Order{equality: plainEquality(t)}
	if t.Collation != (row.Collation{}) {
		var err error
		if o.collation, err = orderingCollation(t.Collation); err != nil {
			return Order{}, err
		}
	}
	if o != (Order{}) {
		o.kind = byText
	}
	return o, nil
}

// Labels returns the labels of an enum in their order.
func Labels(t *row.Type) []string {
	labels := strings.Split(t.Labels, "\x00")
	return labels[:len(labels)-1]
}

func ranksOf(t *row.Type) *ranks {
	r := &ranks{of: map[string]uint32{}}
	for i, label := range Labels(t) {
		r.of[label] = uint32(i)
	}
	return r
}

// Name identifies the way in which the order compares, with the version of its tables. All enums have the same Name.
func (o Order) Name() string {
	parts := []string{orderNames[o.kind], string(o.equality), o.equality.Rules()}
	if o.collation != nil {
		parts = append(parts, o.collation.name)
	}
	return strings.Join(strings.Fields(strings.Join(parts, " ")), " ")
}

// Compare returns a negative number if a comes before b, 0 if both are equal, and else a positive number.
func (o Order) Compare(a, b []byte) int {
	switch o.kind {
	case byBytes:
		return bytes.Compare(a, b)
	case byNumber:
		return compareNumeric(a, b)
	case byFloat:
		return compareFloat(a, b)
	case byDate:
		return compareDate(a, b)
	}
	if bytes.Equal(a, b) {
		return 0
	}
	keys, okA := o.AppendKey(make([]byte, 0, 8*(len(a)+len(b))), a)
	cut := len(keys)
	keys, okB := o.AppendKey(keys, b)
	if !okA || !okB {
		return bytes.Compare(a, b)
	}
	return bytes.Compare(keys[:cut], keys[cut:])
}

// AppendKey appends bytes that sort as the value does. No key is a prefix of another one. It returns false if text is no
// value of the type.
func (o Order) AppendKey(dst, text []byte) ([]byte, bool) {
	switch o.kind {
	case byNumber:
		return appendNumericKey(dst, text), true
	case byMoney:
		return appendNumericKey(dst, row.AppendMoneyDigits(nil, text)), true
	case byFloat:
		f, err := strconv.ParseFloat(string(text), 64)
		if err != nil {
			return dst, false
		}
		return binary.BigEndian.AppendUint64(dst, floatKey(f)), true
	case byDate:
		return appendDateKey(dst, text), true
	case byLabel:
		if rank, known := o.ranks.of[string(text)]; known {
			return binary.BigEndian.AppendUint32(dst, rank), true
		}
		dst = binary.BigEndian.AppendUint32(dst, math.MaxUint32)
	case byInterval:
		return appendIntervalKey(dst, text)
	case byTimeWithZone:
		return appendTimeWithZoneKey(dst, text)
	case byAddress:
		return appendAddressKey(dst, text)
	case byText:
		if o.equality != Same {
			text = o.equality.Append(nil, text)
		}
		if o.collation != nil {
			return o.collation.appendKey(dst, text), true
		}
	}
	return appendBytesKey(dst, text), true
}

// appendBytesKey ends the text with 0 0, and writes a zero byte in it as 0 1.
func appendBytesKey(dst, text []byte) []byte {
	for _, c := range text {
		if dst = append(dst, c); c == 0 {
			dst = append(dst, 1)
		}
	}
	return append(dst, 0, 0)
}

func appendIntKey(dst []byte, n int64) []byte {
	return binary.BigEndian.AppendUint64(dst, uint64(n)^1<<63)
}

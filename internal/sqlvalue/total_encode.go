package sqlvalue

import (
	"encoding/binary"
	"errors"
	"math/big"
)

// ErrTotalEncoding is returned by Decode for bytes that Encode did not write.
var ErrTotalEncoding = errors.New("invalid encoding of a total")

// maxScale bounds the scale and the shift that Decode accepts. A numeric of Postgres has a scale of up to 16,383.
const maxScale = 1 << 16

// Encode appends the state of the total. Totals with the same addends have the same bytes, which keep no trace of
// removed addends.
func (t *Total) Encode(dst []byte) []byte {
	dst = binary.AppendVarint(dst, int64(t.Kind))
	for _, n := range t.counts {
		dst = binary.AppendVarint(dst, n)
	}
	switch t.Kind {
	case DoubleTotal, RealTotal:
		return appendInteger(dst, &t.binary.units)
	case IntervalTotal:
		return appendInteger(binary.AppendVarint(binary.AppendVarint(dst, t.interval.months), t.interval.days), &t.interval.microseconds)
	}
	dst = binary.AppendVarint(dst, int64(len(t.scales)))
	for _, s := range t.scales {
		dst = binary.AppendVarint(binary.AppendVarint(dst, int64(s.scale)), s.count)
	}
	sum := t.exact()
	return appendInteger(dst, sum.unscaled())
}

// appendInteger appends the sign of n, the number of its trailing zero bits, and its other bits.
func appendInteger(dst []byte, n *big.Int) []byte {
	shift := n.TrailingZeroBits()
	bits := new(big.Int).Rsh(n, shift).Bytes()
	for _, v := range [...]int64{int64(n.Sign()), int64(shift), int64(len(bits))} {
		dst = binary.AppendVarint(dst, v)
	}
	return append(dst, bits...)
}

// Decode replaces the total by the one at the beginning of src, and returns the bytes after it.
func (t *Total) Decode(src []byte) (rest []byte, err error) {
	d := decoder{rest: src}
	*t = Total{Kind: TotalKind(d.within(0, int64(IntervalTotal)))}
	for i := range t.counts {
		t.counts[i] = d.next()
	}
	switch t.Kind {
	case DoubleTotal, RealTotal:
		d.integer(&t.binary.units)
		return d.rest, d.err
	case IntervalTotal:
		t.interval.months, t.interval.days = d.next(), d.next()
		d.integer(&t.interval.microseconds)
		return d.rest, d.err
	}
	scale := -1
	for range d.within(0, int64(len(d.rest))) {
		scale = int(d.within(int64(scale+1), maxScale))
		t.scales = append(t.scales, scaleCount{scale, d.next()})
	}
	t.decimal = decimalOf(d.integer(new(big.Int)), max(scale, 0))
	return d.rest, d.err
}

// decoder reads numbers. After an error they are all 0.
type decoder struct {
	rest []byte
	err  error
}

func (d *decoder) fail() int64 {
	d.rest, d.err = nil, ErrTotalEncoding
	return 0
}

func (d *decoder) next() int64 {
	v, n := binary.Varint(d.rest)
	if n <= 0 {
		return d.fail()
	}
	d.rest = d.rest[n:]
	return v
}

func (d *decoder) within(least, most int64) int64 {
	if v := d.next(); v >= least && v <= most {
		return v
	}
	return d.fail()
}

// integer sets n to what appendInteger wrote, and returns it.
func (d *decoder) integer(n *big.Int) *big.Int {
	sign, shift, size := d.within(-1, 1), d.within(0, 16*maxScale), d.next()
	if size < 0 || size > int64(len(d.rest)) {
		size = d.fail()
	}
	n.Lsh(n.SetBytes(d.rest[:size]), uint(shift))
	d.rest = d.rest[size:]
	if sign < 0 {
		n.Neg(n)
	}
	return n
}

package expr

import (
	"fmt"
	"math"
	"reflect"
	"strconv"
	"time"

	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/overloads"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"

	"github.com/lanternist/lanternist/internal/sqlvalue"
)

// longDuration is a duration beyond the 292 years of a types.Duration. It is the time that long after the Unix epoch,
// and may be infinite.
type longDuration struct{ end time.Time }

// maxSeconds bounds finite times and durations. It is about 30 million years, which no difference of dates reaches.
const maxSeconds = 1e15

// String returns the duration as CEL writes it.
func (d longDuration) String() string {
	if InfinitySign(d.end) != 0 {
		return string(AppendTimeText(nil, d.end))
	}
	return strconv.FormatFloat(d.seconds(), 'f', -1, 64) + "s"
}

func (d longDuration) seconds() float64 {
	return float64(d.end.Unix()) + float64(d.end.Nanosecond())/1e9
}

// AppendJSON implements JSONAppender.
func (d longDuration) AppendJSON(dst []byte) ([]byte, error) {
	return strconv.AppendQuote(dst, d.String()), nil
}

// ConvertToNative returns an error, because Go has no such duration.
func (d longDuration) ConvertToNative(t reflect.Type) (any, error) {
	return nil, fmt.Errorf("the duration %s is not a %s", d, t)
}

// ConvertToType implements ref.Val.
func (d longDuration) ConvertToType(t ref.Type) ref.Val {
	if t == types.TypeType {
		return types.DurationType
	}
	return types.NewErr("the duration %s is not a %s", d, t.TypeName())
}

// Equal implements ref.Val.
func (d longDuration) Equal(other ref.Val) ref.Val {
	o, ok := other.(longDuration)
	return types.Bool(ok && d.end.Equal(o.end))
}

// Type returns duration.
func (longDuration) Type() ref.Type { return types.DurationType }

// Value returns the duration itself.
func (d longDuration) Value() any { return d }

// isUnusualTime reports whether a value is a time or a duration that cel-go's functions do not have.
func isUnusualTime(v ref.Val) bool {
	switch v := v.(type) {
	case types.Timestamp:
		return !IsOrdinaryTime(v.Time)
	case longDuration:
		return true
	}
	return false
}

// instantOf returns a time, or the time that is a duration after the Unix epoch. It reports false for any other value.
func instantOf(v ref.Val) (time.Time, bool) {
	switch v := v.(type) {
	case types.Timestamp:
		return v.Time, true
	case types.Duration:
		return time.Unix(0, int64(v.Duration)), true
	case longDuration:
		return v.end, true
	}
	return time.Time{}, false
}

// IntervalOf returns a duration as the interval that Postgres has for the difference of two timestamps.
func IntervalOf(duration ref.Val) sqlvalue.Interval {
	end, _ := instantOf(duration)
	switch InfinitySign(end) {
	case 1:
		return sqlvalue.Infinity
	case -1:
		return sqlvalue.NegativeInfinity
	}
	const day = 24 * 60 * 60
	seconds, nanoseconds := end.Unix(), int64(end.Nanosecond())
	if seconds < 0 && nanoseconds > 0 { // all parts have the same sign
		seconds, nanoseconds = seconds+1, nanoseconds-1e9
	}
	return sqlvalue.Interval{Days: seconds / day, Microseconds: seconds%day*1e6 + nanoseconds/1e3}
}

// compareTimes compares two times or two durations.
func compareTimes(a, b ref.Val) ref.Val {
	x, _ := instantOf(a)
	if y, ok := instantOf(b); ok && a.Type() == b.Type() {
		return types.Int(x.Compare(y))
	}
	return types.NoSuchOverloadErr()
}

// timeSum returns + for the sign 1, and - for -1, of times and durations whose result is beyond cel-go's range.
func timeSum(sign int64) function {
	return func(c *call, _ *frame, args []ref.Val) ref.Val {
		x, first := instantOf(args[0])
		y, second := instantOf(args[1])
		if !first || !second {
			return nil
		}
		_, fromTime := args[0].(types.Timestamp)
		_, byTime := args[1].(types.Timestamp)
		if byTime && fromTime == (sign > 0) { // a time plus a time, or a duration minus a time
			return types.NoSuchOverloadErr()
		}
		isTime := fromTime != byTime
		if !isUnusualTime(args[0]) && !isUnusualTime(args[1]) {
			if result := c.original(args); !types.IsError(result) || isTime && !c.cfg.AllTimes {
				return result
			}
		}
		sum, err := addInstants(x, y, sign)
		switch {
		case err != nil:
			return err
		case isTime:
			return types.Timestamp{Time: sum}
		case sum.Before(time.Unix(0, math.MinInt64)) || sum.After(time.Unix(0, math.MaxInt64)):
			return longDuration{sum}
		}
		return types.Duration{Duration: time.Duration(sum.UnixNano())}
	}
}

// addInstants returns x + sign * y, or an error of CEL.
func addInstants(x, y time.Time, sign int64) (sum time.Time, err ref.Val) {
	switch a, b := InfinitySign(x), sign*InfinitySign(y); {
	case a*b < 0:
		return sum, types.NewErr("infinity minus infinity has no value")
	case a != 0:
		return x, nil
	case b != 0:
		return InfiniteTime(b), nil
	}
	sum = time.Unix(x.Unix()+sign*y.Unix(), int64(x.Nanosecond())+sign*int64(y.Nanosecond())).UTC()
	if max(sum.Unix(), -sum.Unix()) > maxSeconds {
		return sum, types.NewErr("the result is beyond 30 million years")
	}
	return sum, nil
}

// durationUnits has the seconds of the unit in which a function returns a duration.
var durationUnits = map[string]float64{
	overloads.TimeGetHours: 3600, overloads.TimeGetMinutes: 60, overloads.TimeGetSeconds: 1, overloads.TimeGetMilliseconds: 1e-3,
}

// withUnusualTime computes a call that has such an argument at i.
func (c *call) withUnusualTime(args []ref.Val, i int) ref.Val {
	at, _ := instantOf(args[i])
	long, isLong := args[i].(longDuration)
	switch accepts, compares := orderOperators[c.name]; {
	case compares:
		return accepts.of(compareTimes(args[0], args[1]))
	case c.name == overloads.TypeConvertString:
		return unusualText(args[i])
	case c.name == overloads.TypeConvertTimestamp && !isLong, c.name == overloads.TypeConvertDuration && isLong:
		return args[i]
	case c.name == overloads.TypeConvertType:
		return args[i].ConvertToType(types.TypeType)
	case c.name == operators.Negate && isLong:
		return timeSum(-1)(c, nil, []ref.Val{types.Duration{}, long})
	case InfinitySign(at) != 0:
		return types.NewErr("%s has no value for %s; compare it with a time or a duration first", c.name, unusualText(args[i]))
	case isLong && durationUnits[c.name] != 0:
		return types.Int(long.seconds() / durationUnits[c.name])
	case isLong:
		return types.NewErr("%s does not take a duration beyond 292 years; use getSeconds()", c.name)
	}
	result := c.original(args)
	if year, ok := result.(types.Int); ok && c.name == overloads.TimeGetFullYear && year < 1 {
		return year - 1 // there is no year 0
	}
	return result
}

// unusualText returns the text of a value for which isUnusualTime is true.
func unusualText(v ref.Val) types.String {
	if d, ok := v.(longDuration); ok {
		return types.String(d.String())
	}
	at, _ := instantOf(v)
	return types.String(AppendTimeISO(nil, at))
}

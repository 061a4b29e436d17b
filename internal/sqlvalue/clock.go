package sqlvalue

import (
	"fmt"
	"math"
	"strconv"
	"strings"
)

// parseClock returns the microseconds of "H:M" or "H:M:S.F". The hours may be over 24.
func parseClock(text string) (uint64, bool) {
	text, digits, hasFraction := strings.Cut(text, ".")
	parts := strings.Split(text, ":")
	if len(parts) == 2 && !hasFraction {
		parts = append(parts, "0")
	}
	fraction, err := strconv.ParseFloat("0."+digits, 64)
	if len(parts) != 3 || err != nil || strings.ContainsAny(digits, "eE") {
		return 0, false
	}
	var seconds uint64
	for i, part := range parts {
		n, err := strconv.ParseUint(part, 10, 32)
		if err != nil || i > 0 && n > 59 {
			return 0, false
		}
		seconds = seconds*60 + n
	}
	return seconds*second + uint64(math.RoundToEven(fraction*second)), true
}

// formatClock writes microseconds as "HH:MM:SS.F", without zeros at the end of the fraction.
func formatClock(n uint64) string {
	text := fmt.Sprintf("%02d:%02d:%02d.%06d", n/hour, n%hour/minute, n%minute/second, n%second)
	return strings.TrimSuffix(strings.TrimRight(text, "0"), ".")
}

// parseTime returns the microseconds of a time of day.
func parseTime(text string) (uint64, bool) {
	n, ok := parseClock(text)
	return n, ok && n <= day
}

// parseTimeWithZone returns the microseconds of a time of day, and those by which its zone is ahead of UTC.
func parseTimeWithZone(text string) (local uint64, offset int64, ok bool) {
	at := strings.IndexAny(text, "+-")
	if at < 0 {
		return 0, 0, false
	}
	zone := text[at+1:]
	if !strings.Contains(zone, ":") {
		zone += ":0"
	}
	local, okLocal := parseTime(strings.TrimSpace(text[:at]))
	ahead, okZone := parseClock(zone)
	if offset = int64(ahead); text[at] == '-' {
		offset = -offset
	}
	return local, offset, okLocal && okZone && ahead < 16*hour
}

func formatTimeWithZone(local uint64, offset int64) string {
	sign := "+"
	if offset < 0 {
		sign, offset = "-", -offset
	}
	return formatClock(local) + sign + strings.TrimSuffix(strings.TrimSuffix(formatClock(uint64(offset)), ":00"), ":00")
}

// appendTimeWithZoneKey orders by the time in UTC, and then from east to west.
func appendTimeWithZoneKey(dst, text []byte) ([]byte, bool) {
	local, offset, ok := parseTimeWithZone(string(text))
	if !ok {
		return dst, false
	}
	return appendIntKey(appendIntKey(dst, int64(local)-offset), -offset), true
}

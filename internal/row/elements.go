package row

import "bytes"

// AppendElements appends the elements of an array's text, those of all its dimensions one after the other. Their texts
// are copies. It reports false, and gives dst back as it was, when text is not an array.
func AppendElements(dst []Value, t *Type, text []byte) ([]Value, bool) {
	out := dst
	ok := VisitElements(t, text, func(v Value) bool {
		out = append(out, Value{Kind: v.Kind, Text: bytes.Clone(v.Text)})
		return true
	})
	if !ok {
		return dst, false
	}
	return out, true
}

// VisitElements calls visit with each element of an array's text, until visit returns false. An element is valid only
// during the call. VisitElements reports whether it has read a whole array.
func VisitElements(t *Type, text []byte, visit func(Value) bool) bool {
	p, ok := newArrayParser(t, text)
	return ok && p.visitLevel(visit, 1) && p.at == len(text)
}

// visitLevel visits the elements of one brace-enclosed level.
func (p *arrayParser) visitLevel(visit func(Value) bool, depth int) bool {
	if p.peek() != '{' || depth > maxDimensions {
		return false
	}
	p.at++
	if p.peek() == '}' {
		p.at++
		return true
	}
	for {
		var ok bool
		if p.peek() == '{' {
			ok = p.visitLevel(visit, depth+1)
		} else {
			ok = p.visitElement(visit)
		}
		if !ok {
			return false
		}
		switch p.peek() {
		case p.delimiter:
			p.at++
		case '}':
			p.at++
			return true
		default:
			return false
		}
	}
}

func (p *arrayParser) visitElement(visit func(Value) bool) bool {
	quoted := p.peek() == '"'
	element, ok := p.element()
	if ok && !quoted && isNullWord(element) {
		return visit(Value{Kind: Null})
	}
	return ok && visit(Value{Kind: Text, Text: element})
}

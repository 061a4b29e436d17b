import unittest

from lanternist._sse import Event, EventParser

TEXT = "\u2028\u2029\x85\x0b\x0c\x1c😀".encode()
STREAM = (
    b"\xef\xbb\xbfretry: 1500\n\n: comment\nretry: soon\n"
    b"event: put\r\ndata: " + TEXT + b"\r\n\r\n"
    b"id: 7\revent:current\rdata:a\rdata\rdata:  b: c\r\r"
    b"event: no data\nid: a\0\nunknown: x\n\n"
    b"data: d\n\n"
    b"data: unfinished\n"
)
EVENTS = [Event("put", TEXT, None), Event("current", b"a\n\n b: c", "7"), Event("message", b"d", "7")]


class ParserTest(unittest.TestCase):
    def check(self, *chunks: bytes) -> None:
        parser = EventParser()
        self.assertEqual([event for chunk in chunks for event in parser.feed(chunk)], EVENTS, chunks)
        self.assertEqual(parser.retry, 1.5)

    def test_split_at_every_pair_of_bytes(self) -> None:
        for i in range(len(STREAM) + 1):
            for j in range(i, len(STREAM) + 1):
                self.check(STREAM[:i], STREAM[i:j], STREAM[j:])

    def test_single_bytes(self) -> None:
        self.check(*(bytes([byte]) for byte in STREAM))
